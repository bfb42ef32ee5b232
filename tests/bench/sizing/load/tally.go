package main

import (
	"math"
	"sort"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Tally has the counts and delays of each phase. A request belongs to the phase in which it was due.
type Tally struct {
	sync.Mutex
	counts map[key]float64
	delays map[key][]time.Duration
	// Since when a registration is due although none has succeeded.
	unservedSince time.Duration
	unserved      map[int]bool // the places that wait for their registration
}

type key struct {
	phase int
	name  string
}

var tally = Tally{counts: map[key]float64{}, delays: map[key][]time.Duration{}, unserved: map[int]bool{}}

// byteCounts are those of the present phase. The tally would cost too much for each read.
var byteCounts = map[string]*atomic.Int64{"sent_bytes": {}, "instance_bytes": {}, "watcher_bytes": {}, "eureka_bytes": {},
	"check_bytes": {}}

func phaseAt(at time.Duration) int { return sort.SearchFloat64s(plan.PhaseEnds, at.Seconds()) }

func (t *Tally) add(name string, at time.Duration, amount float64) {
	t.Lock()
	defer t.Unlock()
	t.counts[key{phaseAt(at), name}] += amount
}

// delay records the time from `due` until now.
func (t *Tally) delay(name string, due time.Duration) {
	took, place := now()-due, key{phaseAt(due), name}
	t.Lock()
	defer t.Unlock()
	t.delays[place] = append(t.delays[place], took)
}

// registering notes that the instance of a place asks for its registration.
func (t *Tally) registering(place int) {
	t.Lock()
	defer t.Unlock()
	if len(t.unserved) == 0 {
		t.unservedSince = now()
	}
	t.unserved[place] = true
}

// registered ends the time without a successful registration.
func (t *Tally) registered(place int) {
	t.Lock()
	defer t.Unlock()
	t.noteUnserved(now())
	delete(t.unserved, place)
	t.unservedSince = now()
}

// noteUnserved keeps the longest time of each phase in which instances waited, and no registration succeeded.
func (t *Tally) noteUnserved(at time.Duration) {
	if longest := (key{phaseAt(at), "unserved_s"}); len(t.unserved) > 0 {
		t.counts[longest] = math.Max(t.counts[longest], (at - t.unservedSince).Seconds())
	}
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

// followPhases records the CPU time of this process in each phase, and returns at the end of the last one.
func (t *Tally) followPhases() {
	for _, phaseEnd := range plan.PhaseEnds {
		at, before := seconds(phaseEnd), cpuSeconds()
		sleepUntil(at)
		t.add("cpu_s", at-time.Millisecond, cpuSeconds()-before)
		for name, count := range byteCounts {
			t.add(name, at-time.Millisecond, float64(count.Swap(0)))
		}
		t.Lock()
		t.noteUnserved(at - time.Millisecond)
		t.Unlock()
	}
}

func (t *Tally) summary() []map[string]float64 {
	t.Lock()
	defer t.Unlock()
	phases := make([]map[string]float64, len(plan.PhaseEnds)+1) // the last one has what came after the end
	for phase := range phases {
		phases[phase] = map[string]float64{}
	}
	for place, count := range t.counts {
		phases[place.phase][place.name] = count
	}
	for place, delays := range t.delays {
		sort.Slice(delays, func(i, j int) bool { return delays[i] < delays[j] })
		phases[place.phase][place.name] = float64(len(delays))
		for suffix, percent := range map[string]int{"_p50_ms": 50, "_p99_ms": 99, "_max_ms": 100} {
			phases[place.phase][place.name+suffix] = delays[(len(delays)-1)*percent/100].Seconds() * 1000
		}
	}
	return phases[:len(plan.PhaseEnds)]
}
