package muster

import (
	"fmt"
	"time"
)

const groupsMax = 32 // that are remembered; ConsistentHash needs 4 MiB for each

// group has the endpoints with some metadata.
type group struct {
	metadata   map[string]string // an empty value means: without this metadata
	kinds      [2]kind           // for calls without TLS, and with it
	candidates []*target         // of both kinds
	ejections  map[*target]*ejection
	service    serviceTraffic // of the calls that have asked for this group
}

// kind has the endpoints for one kind of call.
type kind struct {
	targets   []*target     // the candidates, sorted by id
	split     *split        // nil unless all candidates have a share
	owners    *owners       // of the slots of consistent hashing; nil before the first use
	inUse     *pool         // without the ejected ones; nil if it must be made again
	near      *pool         // those of inUse that are in the zone of the client
	expiresAt time.Duration // when an ejection ends, so that inUse must be made again

	turn, nearTurn uint64 // of the policy automatic
}

// beginTurns makes programs that start together begin with different endpoints.
func (k *kind) beginTurns(rng *rng) {
	k.turn = uint64(rng.uniform(0, 1<<32))
	k.nearTurn = k.turn
}

func newGroup(metadata map[string]string) *group {
	return &group{metadata: metadata, ejections: map[*target]*ejection{}}
}

// outdate is called when ejections or weights have changed.
func (g *group) outdate() { g.kinds[0].inUse, g.kinds[1].inUse = nil, nil }

func (g *group) kind(secure bool) *kind {
	if secure {
		return &g.kinds[1]
	}
	return &g.kinds[0]
}

func (g *group) hasMetadata(one *Endpoint) bool {
	for name, value := range g.metadata {
		if one.Metadata[name] != value {
			return false
		}
	}
	return true
}

// groupOf returns the group with this metadata, and remembers it. b.mu is locked.
func (b *balancer) groupOf(metadata map[string]string) *group {
	for _, one := range b.groups {
		if sameMetadata(one.metadata, metadata) {
			return one
		}
	}
	if len(b.groups) >= groupsMax {
		b.groups = b.groups[:1:1]
	}
	made := newGroup(metadata)
	b.fill(made)
	b.groups = append(b.groups, made)
	return made
}

func sameMetadata(a, b map[string]string) bool {
	for name, value := range a {
		if other, given := b[name]; !given || other != value {
			return false
		}
	}
	return len(a) == len(b)
}

// fill gives a group the endpoints of the list. It forgets ejections of others.
func (b *balancer) fill(g *group) {
	for at := range g.kinds {
		of := &g.kinds[at]
		if len(of.targets) == 0 {
			of.beginTurns(b.rng)
		}
		var weighted, weightless []*target
		for _, one := range b.targets {
			switch {
			case !one.endpoint.callable(at == 1) || !g.hasMetadata(one.endpoint):
			case one.endpoint.Weight > 0:
				weighted = append(weighted, one)
			default:
				weightless = append(weightless, one)
			}
		}
		if of.targets, of.owners, of.inUse = weighted, nil, nil; len(weighted) == 0 {
			of.targets = weightless
		}
		of.split = b.splitOf(of.targets, of.split)
	}
	g.candidates = append([]*target{}, g.kinds[0].targets...)
	for _, one := range g.kinds[1].targets {
		if !includes(g.kinds[0].targets, one) {
			g.candidates = append(g.candidates, one)
		}
	}
	for one := range g.ejections {
		if !includes(b.targets, one) || !g.hasMetadata(one.endpoint) {
			delete(g.ejections, one)
		}
	}
	b.spare(g, b.clock.now())
}

// whyNone says why no endpoint of the group can serve a call.
func (g *group) whyNone(list *List, secure bool) string {
	if len(list.Endpoints) == 0 {
		if list.State == Never {
			return "no node has responded yet; check that one runs"
		}
		return "it has no instances; start one"
	}
	found := 0
	for at := range list.Endpoints {
		if !g.hasMetadata(&list.Endpoints[at]) {
			continue
		}
		if found++; list.Endpoints[at].Status == Up {
			port := "port"
			if secure {
				port = "secure_port"
			}
			return fmt.Sprintf("none of its UP instances has an address and a %s; register them with both", port)
		}
	}
	if found == 0 {
		return "it has no instances with this metadata; see GET /v1/services/" + list.Service
	}
	return fmt.Sprintf("none of its %d instances is UP; see GET /v1/services/%s", found, list.Service)
}
