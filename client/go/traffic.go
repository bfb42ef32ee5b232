package muster

import (
	"math"
	"time"
)

// How many calls the means remember.
const (
	lengthsMax = 20
	turnsMax   = 20
	callsMax   = 200
	baseMax    = 2000
)

// A call to an endpoint that has slowed counts as this much above the base, so an overload stays unusual.
const baseRise = 0.1

// mean is the mean of some values, and how many there were.
type mean struct{ value, count float64 }

// add adds a value. Beyond countMax, it displaces a part of the earlier ones.
func (m *mean) add(value, countMax float64) {
	m.count = math.Min(m.count+1, countMax)
	m.value += (value - m.value) / m.count
}

func (m mean) total() float64 { return m.value * m.count }

// logLength is how the length of a call is measured. With logarithms, a rare long call hardly moves a mean.
func logLength(length time.Duration) float64 { return math.Log(length.Seconds()*1000 + 0.1) }

// serviceTraffic has the calls to all endpoints.
type serviceTraffic struct {
	length     mean // of logLength
	longest    float64
	limitUntil time.Duration // refusalMemory after the last 429 or 503
}

// traffic has the calls to one endpoint, from which evidence.go concludes.
type traffic struct {
	inFlight    int
	waiting     int           // for a response; the others are streams
	unanswered  int           // those of them that began since the last response
	silentSince time.Duration // when the first of these began

	length     mean // the logLength of calls, until the head of the response
	base       mean // the same over many more calls
	crowd      mean // of waiting, at its turns of the policy automatic
	lastLength float64
	measuredAt time.Duration

	failures     mean          // 1 for a failure, a 429 or a late cancellation, and 0 for each other call
	failingUntil time.Duration // failureMemory after the last of these
	endedAt      time.Duration // of the last call that counts
	refused      bool          // whether that call failed or was rejected
}

func (t *traffic) failedAt() time.Duration { return t.failingUntil - failureMemory }

func (t *traffic) begin(now time.Duration) {
	if t.unanswered == 0 {
		t.silentSince = now
	}
	t.inFlight++
	t.waiting++
	t.unanswered++
}

func (t *traffic) stopWaiting() {
	if t.waiting--; t.unanswered > t.waiting {
		t.unanswered = t.waiting
	}
}

func (t *traffic) addResult(bad bool, now time.Duration) {
	if bad {
		t.failures.add(1, callsMax)
		t.failingUntil = now + failureMemory
	} else {
		t.failures.add(0, callsMax)
	}
}

func (t *traffic) addLength(length float64, now time.Duration) {
	if hasSlowed := t.length.value > t.base.value+math.Ln2; hasSlowed {
		t.base.add(t.base.value+baseRise, baseMax)
	} else {
		t.base.add(length, baseMax)
	}
	t.length.add(length, lengthsMax)
	t.lastLength, t.measuredAt = length, now
}
