package muster

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	reportsPath       = "/v1/reports"
	reportPeriod      = 5 * time.Second
	reportGap         = time.Second // at least, between two requests
	reportPause       = time.Minute // after a node has said that it takes no reports from this client
	servicesPerReport = 100
)

// reporter tells the nodes what the balancers observe. It has a goroutine only while there is something to tell. Safe
// for concurrent use.
type reporter struct {
	caller *caller
	clock  clock
	id     string                          // not ClientID, which several processes may have in common
	start  func(run func(context.Context)) // runs a goroutine, unless the client has stopped
	wake   chan struct{}

	quietUntil time.Duration // used by the goroutine only

	mu      sync.Mutex // guards the fields below; a balancer may be locked first
	due     map[*balancer]time.Duration
	running bool
}

func newReporter(c *Client) *reporter {
	return &reporter{caller: c.caller, clock: c.clock, id: rand.Text(), start: c.startUnlessStopped, wake: make(chan struct{}, 1), due: map[*balancer]time.Duration{}}
}

// expect makes the report of a balancer due within this time.
func (r *reporter) expect(from *balancer, within time.Duration) {
	r.mu.Lock()
	at := r.clock.now() + within
	if before, known := r.due[from]; !known || at < before {
		r.due[from] = at
		offer(r.wake, struct{}{})
	}
	starts := !r.running
	r.running = true
	r.mu.Unlock()
	if starts {
		r.start(r.run)
	}
}

func (r *reporter) run(ctx context.Context) {
	for ctx.Err() == nil {
		delay, more := r.step(ctx)
		if !more {
			return
		}
		sleep(ctx, r.clock, delay, r.wake)
	}
}

// step sends a request if one is due. It returns how long to wait before the next call, and false if nothing is left.
func (r *reporter) step(ctx context.Context) (time.Duration, bool) {
	balancers, delay, more := r.takeDue()
	var services []serviceReport
	for _, one := range balancers {
		report, matters := one.takeReport()
		if matters {
			services = append(services, report)
		}
		if len(report.Ejected) > 0 {
			r.expect(one, reportPeriod)
		}
	}
	if len(services) > 0 {
		pause := r.send(ctx, services)
		r.quietUntil = r.clock.now() + pause
	}
	return delay, more
}

// takeDue returns the balancers for the next request, or else the time until there are some. Those that are not due yet
// go along with one that is. It returns false if none is expected; then the goroutine must end.
func (r *reporter) takeDue() ([]*balancer, time.Duration, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running = len(r.due) > 0; !r.running {
		return nil, 0, false
	}
	first := slices.SortedFunc(maps.Keys(r.due), func(a, b *balancer) int { return cmp.Compare(r.due[a], r.due[b]) })
	if delay := max(r.due[first[0]], r.quietUntil) - r.clock.now(); delay > 0 {
		return nil, delay, true
	}
	first = first[:min(len(first), servicesPerReport)]
	for _, one := range first {
		delete(r.due, one)
	}
	return first, 0, true
}

// send returns the least time until the next request. A report is only a hint, so it bypasses caller.ask: its failure
// changes nothing for other requests, and is not logged.
func (r *reporter) send(ctx context.Context, services []serviceReport) time.Duration {
	node, found := r.caller.nodes.peek(nil, false)
	if !found {
		return reportGap
	}
	body, _ := json.Marshal(map[string]any{"caller": r.id, "services": services}) // texts and numbers can always be encoded
	ctx, cancel := context.WithTimeout(ctx, r.caller.config.RequestTimeout)
	defer cancel()
	if got, err := exchange(ctx, r.caller.transport(), http.MethodPost, node+reportsPath, "", body); err == nil {
		switch got.status {
		case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed:
			return reportPause
		}
	}
	return reportGap
}
