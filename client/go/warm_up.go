package muster

import (
	"math"
	"time"
)

const warmUpSteps = 10

// fullWeight returns the weight after the warm-up. An endpoint of weight 0 is only ever compared with others like it.
func (t *target) fullWeight() int {
	if t.endpoint.Weight == 0 {
		return 1
	}
	return t.endpoint.Weight
}

// weigh sets the weights of this moment, and when they change next. b.mu is locked.
func (b *balancer) weigh(now time.Duration) {
	b.weighAt = math.MaxInt64
	step := b.config.WarmUp / warmUpSteps
	for _, one := range b.targets {
		one.weight = float64(one.fullWeight())
		if one.joined != never && now < one.joined+step*(warmUpSteps-1) {
			steps := (now-one.joined)/step + 1
			one.weight *= float64(steps) / warmUpSteps
			b.weighAt = min(b.weighAt, one.joined+steps*step)
		}
	}
	for _, one := range b.groups {
		one.outdate()
	}
}
