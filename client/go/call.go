package muster

import (
	"math"
	"net/http"
	"runtime"
	"time"
)

// A call that is cancelled after so many times the usual length lowers the share of its endpoint, or is a timeout.
const lateFactor, overdueFactor = 1.5, 5

// Call is a call to an endpoint. Safe for concurrent use.
type Call struct {
	Endpoint Endpoint
	flight   *flight // copies of the call share it
}

// flight is a call as the balancer sees it.
type flight struct {
	balancer *balancer
	target   *target
	began    time.Duration
	how      choice
	ended    bool    // guarded by the lock of the balancer
	outcome  Outcome // likewise
	status   int     // likewise; 0 while the call waits for a response
}

// Responded reports that the head of the response, or its first message, has arrived. The call is measured until now;
// its age and its cancellation no longer count. The status is that of HTTP, or the one that means the same: a 4xx makes
// a Success Rejected, 429 lowers the share of the endpoint, and 101 begins a stream without a measurement. Only the
// first report counts, and a 429 that ends such a stream.
func (c *Call) Responded(status int) {
	f, b := c.flight, c.flight.balancer
	b.mu.Lock()
	defer b.mu.Unlock()
	refusesStream := f.status == http.StatusSwitchingProtocols && status == http.StatusTooManyRequests
	if f.ended || (f.status != 0 && !refusesStream) {
		return
	}
	if !refusesStream {
		f.target.traffic.stopWaiting()
	}
	f.status = http.StatusSwitchingProtocols
	if status >= http.StatusOK {
		f.status = status
		f.measure(b.clock.now())
	}
}

func (f *flight) measure(now time.Duration) {
	t, all := &f.target.traffic, &f.balancer.groupOf(f.how.metadata).service
	t.unanswered = 0
	if f.status == http.StatusTooManyRequests || f.status == http.StatusServiceUnavailable {
		all.limitUntil = now + refusalMemory
	} else if f.status < http.StatusBadRequest { // a quick refusal says nothing about speed
		t.addLength(logLength(now-f.began), now)
		all.length.add(t.lastLength, callsMax)
		all.longest = math.Max(t.lastLength, all.longest-1.0/callsMax)
	}
}

// End ends the call. Only the first outcome counts, so the program can defer End(Cancelled) after Service.Call. A call
// that the program forgets counts as in flight until the garbage collector finds it, and gives no measurement.
func (c *Call) End(outcome Outcome) {
	runtime.SetFinalizer(c.flight, nil)
	c.flight.end(outcome)
}

func (f *flight) end(outcome Outcome) {
	b := f.balancer
	b.mu.Lock()
	defer b.mu.Unlock()
	if f.ended {
		return
	}
	f.ended, f.outcome = true, outcome
	now := b.clock.now()
	if f.target.traffic.inFlight--; f.status == 0 {
		f.target.traffic.stopWaiting()
		switch usual := b.groupOf(f.how.metadata).service.length; {
		case outcome == Success:
			f.measure(now)
		case outcome != Cancelled || usual.count == 0:
		case logLength(now-f.began) > usual.value+math.Log(overdueFactor):
			outcome = Timeout
		case logLength(now-f.began) > usual.value+math.Log(lateFactor):
			f.target.traffic.addResult(true, now)
		}
	}
	b.record(f.target, f.how, f.status, outcome, now)
}

// begin begins a call to this target. b.mu is locked.
func (b *balancer) begin(one *target) *Call {
	begun := &flight{balancer: b, target: one, began: b.clock.now()}
	one.traffic.begin(begun.began)
	runtime.SetFinalizer(begun, func(forgotten *flight) { forgotten.end(CallerError) })
	return &Call{*one.endpoint, begun}
}

// report records the outcome of a call that was not begun here. It ignores endpoints that are not listed.
func (b *balancer) report(id string, outcome Outcome) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.update()
	if one := b.find(id); one != nil {
		b.record(one, choice{}, 0, outcome, b.clock.now())
	}
}

// record uses the status and the outcome of a call for all policies and for the ejection of a target. b.mu is locked.
func (b *balancer) record(one *target, how choice, status int, outcome Outcome, now time.Duration) {
	failed := outcome.failed()
	if !failed && outcome != Success && outcome != Rejected {
		return
	}
	if one.share.valid() {
		b.count(one.share.group, failed)
	}
	one.traffic.addResult(failed || status == http.StatusTooManyRequests, now)
	one.traffic.endedAt, one.traffic.refused = now, outcome != Success || status >= http.StatusBadRequest
	one.addPoints(pointsFor(outcome))
	b.failedSincePick = b.failedSincePick || failed
	before := one.badSlot
	if one.badSlot = 0; outcome == ServerError && how.policy == ConsistentHash {
		one.badSlot = slotOf(how.key) + 1
	}
	if one.badSlot == 0 || one.badSlot != before { // one key that always fails would eject each of its owners in turn
		b.judge(one, !failed, now)
	}
}
