package muster

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"syscall"
	"time"
)

// forgotten are the problems after which the client registers the instance again, with the same incarnation. Only the
// response to that request shows whether the registration has ended.
var forgotten = []string{"unknown-instance", "cancelled"}

// notRegistered are the problems that say that this incarnation is not the registered one.
var notRegistered = []string{"unknown-instance", "stale-incarnation", "cancelled"}

var errNoLease = errors.New("the response to a registration has no lease.interval_s; check that this is a muster node")

var errNotAccepted = errors.New("no node had accepted its registration")

// run sends requests until the registration or the context ends.
func (h *Handle) run(ctx context.Context) {
	defer close(h.ended)
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.closeDone()
	}()
	defer h.settle()
	defer h.stopRequests()
	for ctx.Err() == nil {
		delay, more := h.step(ctx)
		if !more {
			return
		}
		sleep(ctx, h.clock, delay, h.wake)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.unconfirmed = !h.current.final()
}

// accepted reports whether a node has ever accepted the registration.
func (h *Handle) accepted() bool { return h.registrations > 0 }

func (h *Handle) settle() { h.settledOnce.Do(func() { close(h.settled) }) }

// step sends the request that is due. It returns how long to wait before the next call, and false when the registration
// has ended.
func (h *Handle) step(ctx context.Context) (time.Duration, bool) {
	h.mu.Lock()
	state, unsent := h.current, h.wanted != h.acknowledged
	waits, leaves := h.waits, h.giveUpAt != never
	h.mu.Unlock()
	var err error
	switch {
	case waits && leaves:
		h.finish(Cancelled, nil)
		return 0, false
	case waits && state == Cancelled:
		return h.awaitRestore()
	case waits:
		err = h.askForID()
	case state.final():
		return 0, false
	case h.cancelDue():
		return h.cancel(ctx)
	case state != Registered:
		err = h.register(0)
	case unsent || h.clock.now() >= h.nextHeartbeat:
		err = h.renew()
	}
	var refused *RefusedError
	switch {
	case err == nil:
		h.mu.Lock()
		h.failures = 0
		h.mu.Unlock()
		return h.delay(), true
	case h.requests.Err() != nil:
		return 0, true // the request was stopped, because the cancel is due
	case errors.As(err, &refused):
		return 0, h.outlasts(refused, waits)
	}
	return h.backOff(err), true
}

// delay returns the time until the next request.
func (h *Handle) delay() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.waits {
		return h.rng.spread(h.interval, 0.7, 1)
	}
	if h.current != Registered || h.wanted != h.acknowledged {
		return 0
	}
	due := h.nextHeartbeat
	if cancelAt := h.cancelAt(); cancelAt != never {
		due = min(due, cancelAt)
	}
	return max(due-h.clock.now(), 0)
}

// backOff returns how long to wait after a request without a response.
func (h *Handle) backOff(err error) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	wait := h.rng.spread(doubled(h.config.Retry, h.failures, h.interval/3), 0.5, 1)
	h.failures++
	h.err = err
	if now, cancelAt := h.clock.now(), h.cancelAt(); cancelAt > now {
		wait = min(wait, cancelAt-now)
	}
	return wait
}

// ask sends a request that is not the cancel.
func (h *Handle) ask(q apiRequest) (*apiResponse, error) {
	if q.method == "" {
		q.method = http.MethodPut
	}
	q.path, q.giveUp, q.until = h.path+q.path, h.cancelDue, h.deadline()
	h.mu.Lock()
	q.quiet = h.current == Cancelled
	h.mu.Unlock()
	got, err := h.caller.ask(h.requests, q)
	h.replacement, h.nextIncarnation = "", 0
	if got != nil && got.status >= 400 {
		problem := objectOf(got.body)
		h.replacement, h.nextIncarnation = textOf(problem["replacement"]), numberOf(problem["next_incarnation"])
	}
	return got, err
}

// finish ends the registration with this state.
func (h *Handle) finish(state State, err error) {
	h.mu.Lock()
	h.current, h.waits = state, false
	if err != nil {
		h.err = err
	}
	h.mu.Unlock()
	if err != nil {
		h.config.Logf("muster: %s of %s is %s: %v", h.id, h.service, state, err)
	}
}

// withStatus returns the body of a request: these fields, and the status and the incarnation of the registration.
func withStatus(fields map[string]any, info Info) ([]byte, error) {
	if fields["status"] = info.Status; info.Incarnation != 0 {
		fields["incarnation"] = info.Incarnation
	}
	return json.Marshal(fields)
}

// register sends the registration. returnsAs is the incarnation with which a replaced one returns, or 0.
func (h *Handle) register(returnsAs int64) error {
	info, fields, q := h.Info(), copyOf(h.fields), apiRequest{check: hasLease}
	if returnsAs != 0 {
		info.Incarnation, q.tag, q.kinds = returnsAs, "*", append([]string{"precondition-failed"}, notRegistered...)
	}
	if address := chooseAddress(h.requests, h.given, h.caller.nodes.home(), h.config.ConnectTimeout); address.IP != "" {
		fields["address"] = address.IP
	}
	body, err := withStatus(fields, info)
	if err != nil {
		return &RefusedError{Detail: err.Error()}
	}
	q.body = body
	got, err := h.ask(q)
	var refused *RefusedError
	if errors.As(err, &refused) && (refused.Status == http.StatusConflict || refused.Status == http.StatusGone) &&
		!h.accepted() && info.Incarnation != 0 {
		h.mu.Lock()
		h.incarnation = h.nextIncarnation // the wall clock was set back, so the node chooses the incarnation
		h.mu.Unlock()
		return nil
	}
	if err != nil || got.status >= 400 { // without an error, another process was quicker
		return err
	}
	if returnsAs != 0 {
		h.config.Logf("muster: %s of %s is registered again", h.id, h.service)
	}
	accepted := objectOf(got.body)
	h.ports = []int64{numberOf(accepted["port"]), numberOf(accepted["secure_port"])}
	h.caller.count(func(s *Stats) { s.Registrations++ })
	h.registrations++
	h.interval = seconds(intervalOf(got.body))
	if duration := numberOf(objectOf(accepted["lease"])["duration_s"]); duration > 0 {
		h.renewal = max(seconds(duration)-h.interval, h.interval)
	}
	h.plan()
	h.mu.Lock()
	h.current, h.waits, h.address = Registered, false, textOf(accepted["address"])
	h.acknowledge(info.Status)
	h.reopenDone()
	if h.incarnation == 0 || returnsAs != 0 {
		h.incarnation = numberOf(accepted["incarnation"])
	}
	h.mu.Unlock()
	h.settle()
	return nil
}

func intervalOf(document []byte) int64 {
	return numberOf(objectOf(objectOf(document)["lease"])["interval_s"])
}

func hasLease(got *apiResponse) error {
	if intervalOf(got.body) < 1 {
		return errNoLease
	}
	return nil
}

// plan sets the time of the next heartbeat.
func (h *Handle) plan() { h.nextHeartbeat = h.clock.now() + h.rng.spread(h.interval, 0.7, 1) }

// fence returns a query that limits a request to this incarnation, so that it cannot affect a newer one.
func (h *Handle) fence() string {
	if incarnation := h.Info().Incarnation; incarnation != 0 {
		return "?incarnation=" + strconv.FormatInt(incarnation, 10)
	}
	return ""
}

// renew sends the status if no node has accepted it, else a heartbeat.
func (h *Handle) renew() error {
	info, q := h.Info(), apiRequest{path: "/renew" + h.fence(), kinds: forgotten}
	if h.openAt != "" && info.Status == Up && errors.Is(connectError(h.requests, h.openAt, h.config.ConnectTimeout), syscall.ECONNREFUSED) {
		return h.withdraw()
	}
	if info.Status != info.Acknowledged {
		q.path = "/status"
		q.body, _ = withStatus(map[string]any{}, info) // a text and a number can always be encoded
	}
	got, err := h.ask(q)
	if err != nil {
		return err
	}
	if h.replacement == "evicted" {
		return got.refusal(nil) // it must check its port first
	}
	if got.status >= 400 {
		h.mu.Lock()
		h.current = Registering
		h.mu.Unlock()
		return nil
	}
	h.plan()
	h.mu.Lock()
	h.acknowledge(info.Status)
	h.renewals++
	h.mu.Unlock()
	h.caller.count(func(s *Stats) { s.Renewals++ })
	return nil
}

// outlasts reports whether the registration may return after this refusal. Otherwise it ends it.
func (h *Handle) outlasts(refused *RefusedError, waited bool) bool {
	switch {
	case h.accepted() && mayReturn(h.replacement):
		h.beginToWait(refused, "a later process has registered the same id")
		return true
	case h.accepted() && h.replacement == "restored": // before the client has noticed the cancel
		return h.returnAsRestored() || h.beginToAwaitRestore(refused)
	case h.replacement == "cancelled", !waited && refused.Status == http.StatusGone:
		return h.beginToAwaitRestore(refused)
	case waited, refused.Status == http.StatusConflict:
		h.finish(Replaced, refused)
	default:
		h.finish(Refused, refused)
	}
	return false
}

func mayReturn(replacement string) bool {
	return replacement == "registered" || replacement == "left" || replacement == "evicted"
}

func (h *Handle) beginToWait(err error, why string) {
	h.mu.Lock()
	h.current, h.waits, h.freeSince, h.err = Replaced, true, never, err
	h.mu.Unlock()
	h.config.Logf("muster: %s of %s is replaced: %s. It may register again once the id is free and its port is open", h.id, h.service, why)
}

// askForID asks what has become of the replacement, and returns to the registry if the contract allows that.
func (h *Handle) askForID() error {
	_, err := h.ask(apiRequest{path: "/renew" + h.fence()})
	info, now := h.Info(), h.clock.now()
	switch {
	case err == nil: // the node has this incarnation after all
		h.mu.Lock()
		h.current, h.waits = Registering, false
		h.mu.Unlock()
		return nil
	case !mayReturn(h.replacement) && h.replacement != "unknown":
		return err
	case h.replacement == "registered":
		h.freeSince = never
		return nil
	case h.freeSince == never:
		h.freeSince = now
	}
	if letsOthersFirst := h.replacement == "unknown" || info.Status == Starting; letsOthersFirst && now-h.freeSince-h.interval < h.renewal {
		return nil
	}
	var open bool
	if h.openAt, open = openPort(h.requests, info.Address, h.ports, h.config.ConnectTimeout); !open || h.State() == Cancelled {
		return nil
	}
	if h.nextIncarnation != 0 {
		return h.register(h.nextIncarnation)
	}
	return h.register(info.Incarnation)
}

// withdraw gives the id up again. The port that let the instance return may have been another process's.
func (h *Handle) withdraw() error {
	if _, err := h.ask(apiRequest{method: http.MethodDelete, path: h.fence(), kinds: notRegistered}); err != nil {
		return err
	}
	h.mu.Lock()
	h.incarnation-- // the nodes then tell of this one as of a replacement
	h.mu.Unlock()
	h.beginToWait(syscall.ECONNREFUSED, "its port has closed")
	return nil
}
