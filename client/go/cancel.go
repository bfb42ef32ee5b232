package muster

import (
	"context"
	"errors"
	"net/http"
	"time"
)

// leave starts to drain and cancel the instance, and returns at once. A second call can only shorten the drain.
func (h *Handle) leave(drain time.Duration) {
	h.mu.Lock()
	if h.isOut() {
		h.waits = false
		h.stopRequests()
	}
	now, drain := h.clock.now(), max(drain, 0)
	if end := now + drain + h.config.StopTimeout; !h.over() && (h.giveUpAt == never || end < h.giveUpAt) {
		if h.giveUpAt == never {
			h.failures = 0
		}
		h.giveUpAt, h.drain = end, drain
		if drain > 0 {
			h.wanted = OutOfService
		}
		if h.acknowledged == OutOfService {
			h.drainingSince = now
		}
		time.AfterFunc(h.latest()-now, h.stopRequests)
	}
	h.mu.Unlock()
	offer(h.wake, struct{}{})
}

// stopWaiting ends a registration that only waits to return.
func (h *Handle) stopWaiting() {
	h.mu.Lock()
	waits := h.waits
	h.mu.Unlock()
	if waits {
		h.leave(0)
	}
}

// latest returns the latest time for the first cancel request. Half of StopTimeout is then left to repeat it. h.mu is
// locked.
func (h *Handle) latest() time.Duration { return h.giveUpAt - h.config.StopTimeout/2 }

// cancelAt returns the time at which to send the cancel request, or `never` if nobody has called leave. h.mu is locked.
func (h *Handle) cancelAt() time.Duration {
	switch {
	case h.giveUpAt == never:
		return never
	case h.drain == 0:
		return 0
	case h.drainingSince == never:
		return h.latest()
	}
	return min(h.drainingSince+h.drain, h.latest())
}

// cancelDue reports whether it is time to send the cancel request. After that time, no other request may be sent. An
// instance that no node has accepted is cancelled without a drain.
func (h *Handle) cancelDue() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	cancelAt := h.cancelAt()
	return cancelAt != never && (!h.accepted() || h.clock.now() >= cancelAt || h.requests.Err() != nil)
}

// deadline is for a request that starts now. It returns a function that computes the deadline of the request. It
// changes when someone calls leave, which may happen during the request.
func (h *Handle) deadline() func() time.Duration {
	began := h.clock.now()
	return func() time.Duration {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.giveUpAt == never {
			return began + h.renewal
		}
		return min(began+h.config.StopTimeout, h.giveUpAt)
	}
}

// acknowledge records the status that a node has accepted. h.mu is locked.
func (h *Handle) acknowledge(status Status) {
	h.acknowledged = status
	if h.giveUpAt != never && status == OutOfService && h.drainingSince == never {
		h.drainingSince = h.clock.now()
	}
}

// cancel sends the cancel request. If it fails and there is time for another try, cancel returns the time to wait
// before that, and true.
func (h *Handle) cancel(ctx context.Context) (time.Duration, bool) {
	h.mu.Lock()
	giveUpAt := h.giveUpAt
	if !h.cancelling {
		h.cancelling, h.failures = true, 0
	}
	h.mu.Unlock()
	_, err := h.caller.ask(ctx, apiRequest{
		method: http.MethodDelete, path: h.path + h.fence(), kinds: notRegistered,
		until: func() time.Duration { return giveUpAt },
	})
	var refused *RefusedError
	if err != nil && !errors.As(err, &refused) {
		if delay := h.backOff(err); h.clock.now()+delay < giveUpAt {
			return delay, true
		}
		if !h.accepted() {
			err = errNotAccepted
		}
	}
	h.mu.Lock()
	h.unconfirmed = err != nil
	h.mu.Unlock()
	h.finish(Cancelled, err)
	return 0, false
}
