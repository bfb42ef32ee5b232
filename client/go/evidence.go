package muster

import (
	"math"
	"time"
)

// This file decides whether a call should leave the endpoint that is first in line for a second one. evidence.hpp of
// the C++ client has the reasons for the formulas.

const (
	fadeTime      = 4 * time.Second // evidence that no call renews counts e times less after this time
	failureMemory = time.Minute
	refusalMemory = 10 * time.Minute // of a 429 or 503
	harmMax       = 8                // of failures, and of slowness
	crowdHarmMax  = 3
	harmlessMs    = 5   // as a difference of lengths
	firstCallMs   = 200 // stands for the usual length of an endpoint with few calls
	manyCalls     = 5
	canaryRatio   = 4 // of weights

	strainedFailureRate = 0.1001 // A little above a tenth, so that rounding does not decide.
	scoutingShare       = 0.02   // of the calls leave a healthy zone
	scoutingMemory      = time.Minute
	freshRefusal        = 2 * time.Second
)

// mayMove keeps calls from an endpoint that refuses them at once, and so only seems idle.
func mayMove(first, second *target) bool { return first.traffic.refused || !second.traffic.refused }

// isBusier compares two counts of calls. With a cost of 0.5, the first endpoint must be more than twice as busy.
func isBusier(first *target, own int, second *target, other int, cost float64) bool {
	greater, margin := math.Max(first.weight, second.weight), math.Abs(first.weight-second.weight)
	return cost*(float64(own)*second.weight+greater) > float64(other)*first.weight+greater+margin
}

// wouldOverload bounds what automatic moves: a strained endpoint takes another's calls only while, for its weight, at
// most half as many wait for it.
func wouldOverload(first, second *target) bool {
	other := &second.traffic
	if 2*float64(other.waiting)*first.weight <= float64(first.traffic.waiting)*second.weight {
		return false
	}
	return other.failures.value > strainedFailureRate || slowerBy(other.length.value, other.base.value) > math.Ln2
}

type evidence struct {
	service serviceTraffic
	now     time.Duration
}

func (e evidence) isAtLimit() bool { return e.now < e.service.limitUntil }

// isSuspect returns false if the harm is not above 0, whatever the second endpoint is.
func (e evidence) isSuspect(first *traffic) bool {
	return e.now < first.failingUntil || e.isSilent(first) || isCrowded(first) || e.slowness(first) > 0
}

// harm is for the policy automatic: the first endpoint keeps exp(-harm) of its turns.
func (e evidence) harm(first, second *target) float64 {
	if wouldOverload(first, second) {
		return 0
	}
	own, other, ratio := &first.traffic, &second.traffic, first.weight/second.weight
	rate, slow := own.failures.value, e.slowness(own)
	urgent := e.pile(first, second) - e.trouble(second, first)
	failed := e.failing(own, other.failures)
	delay := 0.0
	if own.length.count > 0 { // else measuredAt is not set
		delay = math.Min(slow-e.slowness(other), harmMax) * leftAfter(own.measuredAt, e.now)
	}
	if isCrowded(own) {
		delay += limitedHarm(2*(float64(own.waiting)-float64(other.waiting+1)*ratio), crowdHarmMax)
	}
	if e.isAtLimit() {
		failed = math.Min(failed, harmMax*rate)
	}
	isRisk := e.isAtLimit() || ratio > canaryRatio || other.length.count < manyCalls
	if hasRoom := !isRisk && float64(other.unanswered)*ratio <= float64(own.unanswered+1); !hasRoom {
		delay = math.Min(delay, 0)
	}
	return urgent + failed + delay
}

// difference is for those who want the quickest: the logarithm of how many times worse the first endpoint is.
func (e evidence) difference(first, second *target) float64 {
	slower := e.excessLength(&first.traffic) - e.excessLength(&second.traffic)
	counted := math.Max(0, math.Abs(slower)-math.Abs(math.Log(first.weight/second.weight)))
	return e.trouble(first, second) - e.trouble(second, first) + math.Copysign(counted, slower)
}

// leavingShare returns how many calls may leave the caller's zone, of those that find its endpoint busier than the
// second one.
func (e evidence) leavingShare(first, second *target) float64 {
	own, other := &first.traffic, &second.traffic
	if e.hangs(first, second) || e.failsMore(own, other) {
		return 1
	}
	trust := other.length.count / (other.length.count + 1) * math.Exp(float64(other.measuredAt-e.now)/float64(scoutingMemory))
	expected := own.base.value + (other.length.value-own.base.value)*trust
	return min(scoutingShare*math.Exp(4*max(slowerBy(e.nextLength(own), expected), 0)), 1)
}

func (e evidence) hangs(first, second *target) bool {
	silentMs := (e.now - first.traffic.silentSince).Seconds() * 1000
	return e.pile(first, second) > 0 && silentMs*float64(first.traffic.unanswered) > 2*math.Exp(e.service.longest)
}

func (e evidence) failsMore(own, other *traffic) bool {
	tolerated := strainedFailureRate
	if refusedAt := e.service.limitUntil - refusalMemory; e.now-refusedAt < freshRefusal {
		tolerated = 0
	}
	return own.failures.value > other.failures.value+tolerated || e.failing(own, other.failures) > 0
}

func (e evidence) nextLength(t *traffic) float64 {
	switch {
	case 2*t.unanswered > t.waiting: // a burst begins
		return min(t.length.value, e.service.length.value)
	case float64(t.waiting) > 1.5*t.crowd.value+2: // a queue grows
		return max(t.length.value, t.lastLength)
	}
	return t.length.value
}

func (e evidence) trouble(first, second *target) float64 {
	return e.failing(&first.traffic, second.traffic.failures) + e.pile(first, second)
}

func (e evidence) pile(first, second *target) float64 {
	if !e.isSilent(&first.traffic) {
		return 0
	}
	part := math.Min(float64(e.now-second.traffic.silentSince)/float64(e.now-first.traffic.silentSince), 1)
	tolerated := (1 + float64(second.traffic.unanswered)*part) * first.weight / second.weight
	return 2 * math.Max(0, float64(first.traffic.unanswered)-tolerated)
}

func (e evidence) failing(t *traffic, other mean) float64 {
	calls, failures := t.failures.count, t.failures.total()-1
	if failures <= other.value*calls || other.count == 0 {
		return 0
	}
	rate := (failures + other.total()) / (calls + other.count)
	deviations := (failures/calls - other.value) / math.Sqrt(rate*(1-rate)*(1/calls+1/other.count))
	return limitedHarm(4*(deviations-3), harmMax) * leftAfter(t.failedAt(), e.now)
}

func (e evidence) isSilent(t *traffic) bool {
	if t.unanswered < 2 {
		return false
	}
	usualMs := float64(firstCallMs)
	if t.length.count >= manyCalls {
		usualMs = math.Exp(t.length.value)
	}
	silentMs := (e.now - t.silentSince).Seconds() * 1000
	return silentMs > usualMs+harmlessMs && (!e.isAtLimit() || silentMs > math.Exp(e.service.longest))
}

func (e evidence) slowness(t *traffic) float64 {
	if t.length.count < manyCalls || t.length.value < e.service.length.value+math.Ln2 {
		return 0
	}
	last := t.lastLength
	if t.unanswered > 0 {
		last = math.Max(last, logLength(e.now-t.silentSince))
	}
	return math.Max(0, 4*(slowerBy(math.Min(t.length.value, last), e.service.length.value)-math.Ln2))
}

func (e evidence) excessLength(t *traffic) float64 {
	return (t.length.value - e.service.length.value) * t.length.count / (t.length.count + 1) * leftAfter(t.measuredAt, e.now)
}

func leftAfter(since, now time.Duration) float64 {
	return math.Exp(float64(since-now) / float64(fadeTime))
}

func slowerBy(length, other float64) float64 {
	return math.Log((math.Exp(length) + harmlessMs) / (math.Exp(other) + harmlessMs))
}

func isCrowded(t *traffic) bool { return float64(t.waiting) > t.crowd.value+1 && t.length.count > 0 }

func limitedHarm(harm, limit float64) float64 { return math.Min(math.Max(harm, 0), limit) }
