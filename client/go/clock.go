package muster

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"
)

// clock has monotonic time since some start, and alarms. Tests use a manual clock.
type clock interface {
	now() time.Duration
	// alarm sends on the channel after this time. stop cancels it.
	alarm(after time.Duration) (alarm <-chan time.Time, stop func())
}

type systemClock struct{ start time.Time }

func (c systemClock) now() time.Duration { return time.Since(c.start) }

func (c systemClock) alarm(after time.Duration) (<-chan time.Time, func()) {
	timer := time.NewTimer(after)
	return timer.C, func() { timer.Stop() }
}

// sleep waits for this time, or until the context ends. It returns true if a message on woken ends it first.
func sleep(ctx context.Context, clock clock, length time.Duration, woken <-chan struct{}) bool {
	alarm, stop := clock.alarm(max(length, 0))
	defer stop()
	select {
	case <-woken:
		return true
	case <-alarm:
	case <-ctx.Done():
	}
	return false
}

// offer sends a message unless the channel is full; then the one that is there is enough.
func offer[T any](to chan<- T, message T) {
	select {
	case to <- message:
	default:
	}
}

// rng is a random number generator. Safe for concurrent use.
type rng struct {
	mu     sync.Mutex
	random interface{ Float64() float64 } // at least 0, below 1
}

func newRNG() *rng { return &rng{random: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))} }

// uniform returns a number between low and high.
func (c *rng) uniform(low, high float64) float64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return low + (high-low)*c.random.Float64()
}

// spread returns a duration times a random number between low and high.
func (c *rng) spread(length time.Duration, low, high float64) time.Duration {
	return time.Duration(float64(length) * c.uniform(low, high))
}

// doubled returns length * 2^times, or `most` if that is less.
func doubled(length time.Duration, times int, most time.Duration) time.Duration {
	for ; times > 0 && length < most; times-- {
		length *= 2
	}
	return min(length, most)
}
