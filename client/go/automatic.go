package muster

import "math"

const (
	comparisons = 8 // of a suspect with other endpoints
	twiceAsBusy = 2
)

// automatic takes the endpoints in turn, and moves a call only on evidence of harm. b.mu is locked, like for all
// functions below.
func (b *balancer) automatic(of *kind, usable *pool, how choice, known evidence) *target {
	if len(how.tried) > 0 || b.skipsTurn(known) { // a retry takes no turn: else all first attempts could go to the same endpoint
		return b.unlessHarmful(usable.draw(b.rng), usable, known)
	}
	if near := of.near.without(how.except); b.staysInZone(near, usable) {
		own := b.unlessHarmful(near.inTurn(&of.nearTurn), near, known)
		better := b.firstOrBetter(own, usable, known)
		if better != own && !wouldOverload(own, better) && b.rng.uniform(0, 1) < known.leavingShare(own, better) {
			return better
		}
		return own
	}
	return b.unlessHarmful(usable.inTurn(&of.turn), usable, known)
}

// staysInZone reports whether a call prefers the own zone. A zone with small weights, such as that of a canary, gets only
// a part of the calls.
func (b *balancer) staysInZone(near, usable *pool) bool {
	if len(near.targets) == 0 {
		return false
	}
	part := 2 * near.meanWeight() / usable.meanWeight()
	return part >= 1 || b.rng.uniform(0, 1) < part
}

// skipsTurn may be true after a failure: else a request that fails everywhere, and comes at a fixed interval, could
// always hit the same endpoint.
func (b *balancer) skipsTurn(known evidence) bool {
	failed := b.failedSincePick
	b.failedSincePick = false
	return failed && !known.isAtLimit() && b.rng.uniform(0, 3) >= 1
}

func (b *balancer) unlessHarmful(first *target, among *pool, known evidence) *target {
	first.traffic.crowd.add(float64(first.traffic.waiting), turnsMax)
	if !known.isSuspect(&first.traffic) {
		return first
	}
	tolerated := -math.Log1p(-b.rng.uniform(0, 1))
	for n := 0; n < comparisons; n++ {
		if second := among.secondTo(first, b.rng); mayMove(first, second) && known.harm(first, second) > tolerated {
			return second
		}
	}
	return first
}

// firstOrBetter returns the first endpoint, or a random other one if that is more than twice as good.
func (b *balancer) firstOrBetter(first *target, among *pool, known evidence) *target {
	second := among.secondTo(first, b.rng)
	cost := math.Exp(known.difference(first, second)) / twiceAsBusy
	if mayMove(first, second) && isBusier(first, first.traffic.waiting, second, second.traffic.waiting, cost) {
		return second
	}
	return first
}
