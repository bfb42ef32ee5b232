package muster

import "time"

const restoreWithin = time.Hour // for this time an operator can undo a cancel

// beginToAwaitRestore shows the registration as cancelled, although it goes on asking the nodes. It returns false if the
// program has left, which is final.
func (h *Handle) beginToAwaitRestore(why error) bool {
	h.restoreUntil = h.clock.now() + restoreWithin
	h.plan()
	h.mu.Lock()
	awaits := h.accepted() && h.giveUpAt == never
	h.current, h.waits, h.err = Cancelled, awaits, why
	h.closeDone()
	h.mu.Unlock()
	h.config.Logf("muster: %s of %s is cancelled: %v", h.id, h.service, why)
	return awaits
}

// awaitRestore is the step of a registration that an operator has cancelled. It ignores all answers except "restored".
func (h *Handle) awaitRestore() (time.Duration, bool) {
	if h.clock.now() >= h.restoreUntil {
		h.finish(Cancelled, nil)
		return 0, false
	}
	if h.clock.now() >= h.nextHeartbeat {
		_, _ = h.ask(apiRequest{path: "/renew" + h.fence()})
		h.plan()
		if h.replacement == "restored" && h.returnAsRestored() {
			return 0, true
		}
	}
	return min(h.nextHeartbeat, h.restoreUntil) - h.clock.now(), true
}

// returnAsRestored registers again after the answer "restored". It reports whether a node has accepted that.
func (h *Handle) returnAsRestored() bool {
	h.mu.Lock()
	stays, incarnation := !h.over() && h.giveUpAt == never, max(h.nextIncarnation, h.incarnation)
	h.returning = stays
	h.mu.Unlock()
	if !stays {
		return false
	}
	before := h.registrations
	_ = h.register(incarnation) // after a failure it asks again
	h.mu.Lock()
	defer h.mu.Unlock()
	h.returning = false
	return h.registrations > before
}

// isOut reports whether an operator has cancelled the registration, and no request can bring it back at this moment. Then
// leaving needs no request, and waits for none. h.mu is locked, like for the functions below.
func (h *Handle) isOut() bool { return h.current == Cancelled && h.waits && !h.returning }

func (h *Handle) closeDone() {
	if !h.isDone {
		h.isDone = true
		close(h.done)
	}
}

func (h *Handle) reopenDone() {
	if h.isDone {
		h.isDone, h.done = false, make(chan struct{})
	}
}
