package muster

import (
	"math"
	"time"
)

const (
	ejectionsMax = 40   // keeps the number small; EjectMax is reached long before
	chanceMax    = 1e-5 // failures in a row eject only if they are less likely than this at an endpoint that works
)

// ejection keeps an endpoint out of use for a while, if its calls fail and those to the others do not.
type ejection struct {
	failures int           // in a row
	since    time.Duration // the first of them
	times    int           // ejections in a row
	until    time.Duration
	spared   bool // it is in use until then, since all others failed, too
}

func (e *ejection) lasts(now time.Duration) bool { return e != nil && e.until > now && !e.spared }

func (e *ejection) lastsOrEndedWithin(length, now time.Duration) bool {
	return e != nil && e.times > 0 && now < e.until+length
}

func (e *ejection) hasFailures() bool { return e != nil && e.failures > 0 }

// usable returns the endpoints for a call, without the ejected ones. If all are ejected, all are used.
func (g *group) usable(of *kind, zone string, now time.Duration) *pool {
	if of.inUse != nil && now < of.expiresAt {
		return of.inUse
	}
	of.expiresAt = math.MaxInt64
	of.inUse = poolOf(of.targets, func(one *target) bool {
		kept := g.ejections[one]
		if kept.lasts(now) {
			of.expiresAt = min(of.expiresAt, kept.until)
		}
		return !kept.lasts(now)
	})
	if len(of.inUse.targets) == 0 {
		of.inUse = poolOf(of.targets, func(*target) bool { return true })
	}
	of.near = poolOf(of.inUse.targets, func(one *target) bool { return zone != "" && one.endpoint.Zone == zone })
	if of.split != nil {
		of.split.divide(of.inUse, of.near)
	}
	return of.inUse
}

// judge records whether a call succeeded. b.mu is locked, like for the functions below.
func (b *balancer) judge(one *target, ok bool, now time.Duration) {
	for _, g := range b.groups {
		kept := g.ejections[one]
		switch {
		case kept != nil && kept.until > now: // the call began before the ejection
		case ok:
			delete(g.ejections, one)
		case includes(b.targets, one) && g.hasMetadata(one.endpoint):
			if kept == nil {
				kept = &ejection{}
				g.ejections[one] = kept
			}
			if kept.failures++; kept.failures == 1 {
				kept.since = now
			}
			if kept.failures >= b.config.EjectAfter {
				if b.standsOut(g, kept, now) {
					b.eject(kept, one.share.guarded, now)
					g.outdate()
					b.reportWithin(0)
				}
				b.spare(g, now)
			}
		}
	}
}

// isOut reports whether an endpoint is ejected, or has failed at least so many times in a row, and recently.
func (b *balancer) isOut(g *group, one *target, failures int, now time.Duration) bool {
	kept := g.ejections[one]
	return kept.lasts(now) || (kept != nil && kept.failures >= failures && now-one.traffic.endedAt < b.config.Eject)
}

// standsOut reports whether other endpoints work, and hardly ever have such a row of failures.
func (b *balancer) standsOut(g *group, suspect *ejection, now time.Duration) bool {
	out, succeeded, calls, failures := 0, false, 0.0, 0.0
	for _, one := range g.candidates {
		if b.isOut(g, one, 1, now) {
			out++
		} else if !g.ejections[one].hasFailures() { // a witness
			succeeded = succeeded || one.traffic.endedAt > suspect.since
			calls += one.traffic.failures.count
			failures += one.traffic.failures.total() * leftAfter(one.traffic.failedAt(), now)
		}
	}
	return (2*out <= len(g.candidates) || succeeded) && math.Pow(failures/(calls+1), float64(suspect.failures)) <= chanceMax
}

// eject begins an ejection. A guarded endpoint returns soon, and for a whole row of calls: the nodes judge it by those.
func (b *balancer) eject(one *ejection, guarded bool, now time.Duration) {
	if one.failures = b.config.EjectAfter - 1; guarded {
		one.failures, one.times = 0, 0
	}
	length := doubled(b.config.Eject, one.times, b.config.EjectMax)
	if one.times < ejectionsMax {
		one.times++
	}
	one.spared, one.until = false, now+b.rng.spread(length, 0.8, 1.2)
}

// spare is called when an endpoint goes on failing, or the list has changed. If all endpoints for the same calls fail,
// probably the whole service is overloaded. Then spare uses them again, and none of them is ejected for a while.
func (b *balancer) spare(g *group, now time.Duration) {
	var inUse [2]bool
	for at := range g.kinds {
		for _, one := range g.kinds[at].targets {
			inUse[at] = inUse[at] || !b.isOut(g, one, b.config.EjectAfter, now)
		}
	}
	for at := range g.kinds {
		for _, one := range g.kinds[at].targets {
			if !inUse[at] && !(inUse[1-at] && includes(g.kinds[1-at].targets, one)) {
				g.ejections[one] = &ejection{until: now + 2*b.config.Eject, spared: true}
				g.outdate()
			}
		}
	}
}

// ejected returns the ids of the ejected endpoints, sorted.
func (b *balancer) ejected() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.update()
	now, ids := b.clock.now(), []string{}
	for _, one := range b.targets {
		if b.groups[0].ejections[one].lasts(now) {
			ids = append(ids, one.endpoint.ID)
		}
	}
	return ids
}
