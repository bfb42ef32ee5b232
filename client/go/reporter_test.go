package muster

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

// reporting is a client whose reporter has no goroutine: the test runs its steps.
type reporting struct {
	*Client
	t      *testing.T
	clock  *handClock
	status int      // of the response to a report
	sent   []string // "TIME SERVICES" for each request
	starts int
	log    []string
}

func newReporting(t *testing.T) *reporting {
	r := &reporting{t: t, status: http.StatusNoContent}
	logged := func(c *Config) { c.Logf = func(format string, _ ...any) { r.log = append(r.log, format) } }
	r.Client, r.clock, _ = testClient(t, logged, func(one asked) (int, string, map[string]string) {
		equal(t, "request", []any{one.method, one.path, one.body["caller"]}, []any{"POST", "/v1/reports", r.reporter.id})
		services, _ := json.Marshal(one.body["services"])
		r.sent = append(r.sent, fmt.Sprint(r.clock.now(), " ", strings.ReplaceAll(string(services), `"`, "")))
		return r.status, "", nil
	})
	r.rng.random = &fixed{0.5}
	r.reporter.start = func(func(context.Context)) { r.starts++ }
	return r
}

// service returns a balancer with the endpoints a to d, of which a has a share of its own if there is a split.
func (r *reporting) service(name string, hasSplit bool) *balancer {
	instances := map[string]instanceFields{"a": nil, "b": nil, "c": nil, "d": nil}
	if others := sharing("1", "95 others"); hasSplit {
		instances = map[string]instanceFields{"a": sharing("2", "5 version"), "b": others, "c": others, "d": others}
	}
	list := listOfFields(r.t, instances)
	list.Service = name
	b := newFinder(r.Client, name).balancer
	b.newest = func() *List { return list }
	return b
}

// pass moves the clock on, and returns the reports of that time.
func (r *reporting) pass(by time.Duration) []string {
	r.sent = nil
	end := r.clock.now() + by
	for {
		delay, more := r.reporter.step(context.Background())
		if !more || r.clock.now()+delay > end {
			r.clock.advance(end - r.clock.now())
			return r.sent
		}
		r.clock.advance(delay)
	}
}

func ejectFrom(b *balancer, id string) {
	for range 3 {
		b.report(id, Timeout)
	}
}

// Goal: a client without trouble and without a split has no goroutine for reports. Method: failures that eject nobody.
func TestNothingToReport(t *testing.T) {
	r := newReporting(t)
	b := r.service("s", false)
	for _, outcome := range []Outcome{Success, Timeout, Timeout, Success} {
		b.report("a", outcome)
	}
	equal(t, "goroutines and reports", []any{r.starts, r.pass(time.Minute)}, "[0 []]")
}

// Goal: the nodes can tell callers apart. Method: two clients with the same ClientID.
func TestCallersHaveTheirOwnNames(t *testing.T) {
	equal(t, "the same name", newReporting(t).reporter.id == newReporting(t).reporter.id, false)
}

// Goal: an ejection is reported at once, repeated while it is in doubt, and withdrawn. Method: two ejections of 10 s; a
// success follows only the second.
func TestEjectionsAreReported(t *testing.T) {
	r := newReporting(t)
	b := r.service("s", false)
	ejectFrom(b, "a")
	equal(t, "at once", r.pass(0), "[0s [{ejected:[a],service:s}]]")
	ejectFrom(b, "b")
	equal(t, "a second apart", r.pass(10*time.Second), "[1s [{ejected:[a,b],service:s}] 6s [{ejected:[a,b],service:s}]]")
	b.report("b", Success)
	equal(t, "the end", r.pass(time.Hour), "[11s [{ejected:[a],service:s}] 16s [{ejected:[a],service:s}] 21s [{ejected:[],service:s}]]")
	equal(t, "goroutines", []any{r.starts, r.reporter.running}, "[1 false]")
}

// Goal: the attempts at each group are reported once. Method: all outcomes; the first request fails.
func TestCallsOfASplitAreReported(t *testing.T) {
	r := newReporting(t)
	b := r.service("s", true)
	for _, outcome := range []Outcome{Timeout, NotSent, Success, NetworkError, ServerError, Rejected, Cancelled, CallerError} {
		b.report("a", outcome)
	}
	b.report("b", Success)
	b.report("c", Success)
	r.status = http.StatusInternalServerError
	equal(t, "first", r.pass(time.Minute), "[5s [{calls:[{calls:2,failures:0,version:null},{calls:6,failures:4,version:2}],ejected:[],service:s}]]")
	b.report("b", Timeout)
	equal(t, "second", r.pass(time.Minute), "[1m5s [{calls:[{calls:1,failures:1,version:null}],ejected:[],service:s}]]")
}

// Goal: a failed report has no effect, except for a pause if the node takes none. Method: each kind of failure.
func TestAFailedReport(t *testing.T) {
	for status, next := range map[int]string{0: "5s", 429: "5s", 503: "5s", 401: "1m0s", 403: "1m0s", 404: "1m0s", 405: "1m0s"} {
		r := newReporting(t)
		r.status = status
		ejectFrom(r.service("s", false), "a")
		equal(t, fmt.Sprint("the report after ", status), strings.Fields(r.pass(time.Minute)[1])[0], next)
		equal(t, "quarantine, log and failures", []any{r.Nodes().Quarantined, r.log, r.Stats().Failures}, "[map[] [] 0]")
	}
}

// Goal: services that do not fit into a request go with the next. Method: 130 services have counts.
func TestManyServicesAreReported(t *testing.T) {
	r := newReporting(t)
	for n := range 130 {
		r.service(fmt.Sprint("s", n), true).report("a", Success)
	}
	var sizes []string
	for _, one := range r.pass(time.Minute) {
		sizes = append(sizes, fmt.Sprint(strings.Fields(one)[0], ":", strings.Count(one, "service:")))
	}
	equal(t, "requests", sizes, "[5s:100 6s:30]")
}

// Goal: a report that hangs delays neither calls nor Close. Method: the node never responds to it.
func TestAHangingReport(t *testing.T) {
	nodes, arrived := &network{respond: script{"GET /v1/services/": responds(200, listOf("a", "b"))}.respond}, make(chan bool)
	client, _, _ := testClient(t, func(c *Config) {
		c.RequestTimeout = time.Hour
		c.Transport = roundTrip(func(request *http.Request) (*http.Response, error) {
			if request.Method != http.MethodPost {
				return nodes.RoundTrip(request)
			}
			close(arrived)
			<-request.Context().Done()
			return nil, request.Context().Err()
		})
	}, nil)
	service := client.Service("s")
	if _, err := service.Find(t.Context()); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		service.Report("a", false)
	}
	<-arrived
	picked, err := service.Pick(t.Context())
	equal(t, "pick", []any{picked.ID, err}, "[b <nil>]")
	equal(t, "close", client.Close(t.Context()), nil)
}
