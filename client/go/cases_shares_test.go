package muster

import (
	"fmt"
	"math/rand"
	"testing"
	"time"
)

type shareStep struct {
	Instances map[string]instanceFields
	Advance   int64 `json:"advance_ms"`
	Calls     int
	Policy    Policy
	Key       string
	Every     int
	Status    int
	InFlight  int              `json:"in_flight"`
	Lengths   map[string]int64 `json:"ms"`
	Outcomes  map[string]Outcome
	Shares    map[string][2]float64
	Ejected   []string
}

// share makes the calls of a step, and returns how many each endpoint has got.
func (s *shareStep) share(t *testing.T, b *balancer, clock *handClock) map[string]float64 {
	end := func(call *Call, outcome Outcome) {
		length, given := s.Lengths[call.Endpoint.ID]
		if !given {
			length = 10
		}
		clock.advance(time.Duration(length) * time.Millisecond)
		if outcome != Success && s.Status != 0 {
			call.Responded(s.Status)
		}
		call.End(outcome)
	}
	got := map[string]float64{}
	var open []*Call
	for n := 1; n <= s.Calls; n++ {
		how := choice{policy: s.Policy, key: s.Key}
		if s.Key == "" {
			how.key = fmt.Sprint("key-", n-1)
		}
		call, err := b.call(how)
		if err != nil {
			t.Fatal(err)
		}
		got[call.Endpoint.ID]++
		if outcome := s.Outcomes[call.Endpoint.ID]; outcome != "" && n%greatestInt(s.Every, 1) == 0 {
			end(call, outcome)
		} else if open = append(open, call); len(open) >= s.InFlight {
			end(open[0], Success)
			open = open[1:]
		}
	}
	for _, call := range open {
		end(call, Success)
	}
	return got
}

func checkShares(t *testing.T, text []byte, random *fixed) {
	var one struct {
		Settings  numbers
		Instances map[string]instanceFields
		Steps     []shareStep
	}
	decode(t, text, &one)
	b, clock, list := balancerOf(t, one.Settings, random, listOfFields(t, one.Instances))
	b.rng.random = rand.New(rand.NewSource(1))
	for _, step := range one.Steps {
		if step.Instances != nil {
			*list = listOfFields(t, step.Instances)
		}
		b.update()
		clock.advance(time.Duration(step.Advance) * time.Millisecond)
		if step.Policy == "" {
			step.Policy = Automatic
		}
		got := step.share(t, b, clock)
		for id, wanted := range step.Shares {
			if share := 100 * got[id] / float64(step.Calls); share < wanted[0] || share > wanted[1] {
				t.Errorf("%+v: %s got %v %%", step, id, share)
			}
		}
		if step.Ejected != nil {
			same(t, step, b.ejected(), step.Ejected)
		}
	}
}
