package muster

import "sort"

const (
	secondDrawsMax = 8                  // draws by weight that may hit the first endpoint; then weights are ignored
	goldenStep     = 0x9e3779b97f4a7c15 // 2^64 divided by the golden ratio, whose multiples spread evenly
)

// pool has the endpoints among which a policy chooses. It never changes.
type pool struct {
	targets []*target // sorted by id
	sums    []float64 // of the weights up to each target
	equal   bool      // whether all weights are equal
}

// poolOf returns the targets that are wanted.
func poolOf(targets []*target, wanted func(*target) bool) *pool {
	made, sum := &pool{equal: true}, 0.0
	for _, one := range targets {
		if wanted(one) {
			sum += one.weight
			made.targets, made.sums = append(made.targets, one), append(made.sums, sum)
			made.equal = made.equal && one.weight == made.targets[0].weight
		}
	}
	return made
}

func (p *pool) without(ids []string) *pool {
	if len(ids) == 0 {
		return p
	}
	left := make(map[string]bool, len(ids))
	for _, id := range ids {
		left[id] = true
	}
	return poolOf(p.targets, func(one *target) bool { return !left[one.endpoint.ID] })
}

func (p *pool) empty() bool { return len(p.targets) == 0 }

func (p *pool) meanWeight() float64 { return p.sums[len(p.sums)-1] / float64(len(p.sums)) }

// at returns the target at this part of all weights, from 0 to 1.
func (p *pool) at(part float64) *target {
	last := len(p.sums) - 1
	if p.equal {
		return p.targets[int(part*float64(last+1))]
	}
	return p.targets[sort.Search(last, func(i int) bool { return p.sums[i] > part*p.sums[last] })]
}

// draw picks each target with a probability that is proportional to its weight.
func (p *pool) draw(rng *rng) *target { return p.at(rng.uniform(0, 1)) }

// inTurn is a weighted round robin that needs only a counter, however long the list is.
func (p *pool) inTurn(counter *uint64) *target {
	turn := *counter
	*counter++
	if p.equal {
		return p.targets[turn%uint64(len(p.targets))]
	}
	return p.at(float64(turn*goldenStep>>11) / (1 << 53))
}

// secondTo draws another target, if there is one.
func (p *pool) secondTo(first *target, rng *rng) *target {
	if len(p.targets) == 1 {
		return p.targets[0]
	}
	for n := 0; n < secondDrawsMax; n++ {
		if second := p.draw(rng); second != first {
			return second
		}
	}
	at := int(rng.uniform(0, float64(len(p.targets)-1)))
	if p.targets[at].endpoint.ID >= first.endpoint.ID {
		at++ // a position among the others
	}
	return p.targets[at]
}
