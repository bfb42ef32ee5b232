package muster

import (
	"sort"
	"sync"
	"time"
)

// target is what the balancer knows about one endpoint. It ends with the process that it describes.
type target struct {
	endpoint *Endpoint
	share    share
	weight   float64       // at this moment of the warm-up; never 0
	joined   time.Duration // when the warm-up began; `never` if there is none
	credit   float64       // for round robin
	points   int           // for the policy adaptive
	badSlot  uint32        // 1 + the slot of its last call, if that was a ServerError with ConsistentHash; else 0
	traffic  traffic
}

// balancer picks among the endpoints of one service. Safe for concurrent use.
type balancer struct {
	config *Config
	clock  clock
	rng    *rng
	newest func() *List

	mu        sync.Mutex // guards what follows
	endpoints []Endpoint // of the last list; the fields below belong to them
	targets   []*target  // all endpoints, sorted by id
	budget    retryBudget
	weighAt   time.Duration // when weights change next
	warned    bool          // about a weight that cannot be read
	groups    []*group      // the first one has all endpoints, the others those with the metadata that the program wants

	failedSincePick bool // whether a call has failed since the last first attempt of the policy automatic

	splitTurn    float64 // from 0 to 1; it picks the group for a call to a service with a split
	hasSplitTurn bool
	observed     observations
}

func newBalancer(config *Config, clock clock, rng *rng, newest func() *List) *balancer {
	return &balancer{config: config, clock: clock, rng: rng, newest: newest, budget: retriesAtStart * retryCost, groups: []*group{newGroup(nil)}}
}

func (b *balancer) pick(how choice) (*Endpoint, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	one, err := b.choose(how)
	if err != nil {
		return nil, err
	}
	picked := *one.endpoint
	return &picked, nil
}

// follow takes each new list, since an endpoint can leave and come back between two calls. The finder must not be locked.
func (b *balancer) follow() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.targets) > 0 { // else there is nothing to forget
		b.update()
	}
}

// call picks an endpoint, and begins a call to it.
func (b *balancer) call(how choice) (*Call, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	one, err := b.choose(how)
	if err != nil {
		return nil, err
	}
	b.budget.add()
	call := b.begin(one)
	call.flight.how = how
	return call, nil
}

// choose picks by the policy. b.mu is locked, like for all functions below.
func (b *balancer) choose(how choice) (*target, error) {
	list := b.update()
	if how.pinned != nil {
		if one := b.find(how.pinned.ID); one != nil && sameProcess(how.pinned, one.endpoint) {
			return one, nil
		}
		return &target{endpoint: how.pinned}, nil // no longer listed, but it may still finish its work
	}
	now, among := b.clock.now(), b.groupOf(how.metadata)
	if now >= b.weighAt {
		b.weigh(now)
	}
	of := among.kind(how.secure)
	if len(of.targets) == 0 {
		return nil, faultf(ErrNoEndpoint, "cannot pick an endpoint of %s: %s", list.Service, among.whyNone(list, how.secure))
	}
	usable := among.usable(of, b.config.Zone, now).without(how.except)
	if len(usable.targets) == 0 {
		usable = (&pool{targets: of.targets}).without(how.except) // an ejected endpoint is better than none
	}
	if usable = usable.without(how.tried); len(usable.targets) == 0 {
		return nil, faultf(ErrNoEndpoint, "cannot pick an endpoint of %s: all were tried or excluded", list.Service)
	}
	if of.split != nil {
		of, usable = b.narrow(of, usable, how)
	}
	switch how.policy {
	case Automatic:
		return b.automatic(of, usable, how, evidence{among.service, now}), nil
	case LeastActive:
		first := usable.draw(b.rng)
		second := usable.secondTo(first, b.rng)
		if mayMove(first, second) && isBusier(first, first.traffic.inFlight, second, second.traffic.inFlight, 1) {
			return second, nil
		}
		return first, nil
	case Adaptive:
		return b.firstOrBetter(b.byPoints(usable.targets), usable, evidence{among.service, now}), nil
	case ConsistentHash:
		return of.ownerOf(how.key, usable.targets), nil
	case Random:
		return usable.draw(b.rng), nil
	}
	return b.roundRobin(usable.targets), nil
}

// update uses the newest list from now on. It keeps what it knows about processes that are still listed, and forgets the
// others.
func (b *balancer) update() *List {
	list := b.newest()
	if sameSlice(list.Endpoints, b.endpoints) {
		return list
	}
	now, joined := b.clock.now(), never // the first to serve need no warm-up: no others could take their calls
	if len(b.groups[0].candidates) > 0 {
		joined = now
	}
	before, targets := b.targets, make([]*target, len(list.Endpoints))
	for at := range list.Endpoints {
		endpoint := &list.Endpoints[at]
		for len(before) > 0 && before[0].endpoint.ID < endpoint.ID {
			before = before[1:]
		}
		if len(before) > 0 && sameProcess(before[0].endpoint, endpoint) {
			targets[at], before = before[0], before[1:]
		} else {
			targets[at] = &target{credit: b.rng.uniform(0, float64(endpoint.Weight)), points: pointsAtStart, joined: joined}
		}
		targets[at].endpoint, targets[at].share = endpoint, shareOf(endpoint.Metadata)
		b.warnAboutWeight(list.Service, endpoint)
	}
	b.endpoints, b.targets = list.Endpoints, targets
	b.weigh(now)
	for _, one := range b.groups {
		b.fill(one)
	}
	return list
}

func sameProcess(before, after *Endpoint) bool {
	return before.ID == after.ID && before.incarnation == after.incarnation && before.Address == after.Address &&
		before.Port == after.Port && before.SecurePort == after.SecurePort && (before.Status == Up || after.Status != Up)
}

func (b *balancer) warnAboutWeight(service string, one *Endpoint) {
	if b.warned || one.Weight != weightStandard {
		return
	}
	if _, readable := readWeight(one.Metadata["weight"]); !readable {
		b.warned = true
		b.config.Logf("muster: the weight %.40q of %q of %s cannot be read, and counts as 100; register a whole number from 0 to 10000",
			one.Metadata["weight"], one.ID, service)
	}
}

// sameSlice reports whether two lists are the same one. A list that changes gets a new slice.
func sameSlice(a, b []Endpoint) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0])
}

// find returns the target with this id, or nil.
func (b *balancer) find(id string) *target {
	at := sort.Search(len(b.targets), func(i int) bool { return b.targets[i].endpoint.ID >= id })
	if at == len(b.targets) || b.targets[at].endpoint.ID != id {
		return nil
	}
	return b.targets[at]
}
