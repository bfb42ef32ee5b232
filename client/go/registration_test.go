package muster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

// script maps the beginning of a request, such as "PUT /v1", to a response. The longest text that matches is used.
type script map[string]func() (int, string, map[string]string)

func (s script) respond(one asked) (int, string, map[string]string) {
	best := ""
	for prefix := range s {
		if strings.HasPrefix(one.method+" "+one.path, prefix) && len(prefix) > len(best) {
			best = prefix
		}
	}
	if best == "" {
		return 0, "", nil
	}
	return s[best]()
}

func responds(status int, body string) func() (int, string, map[string]string) {
	return func() (int, string, map[string]string) { return status, body, nil }
}

func problemOf(status int, kind string) func() (int, string, map[string]string) {
	return func() (int, string, map[string]string) { return problem(status, kind) }
}

const (
	registered = `{"address": "10.0.0.9", "incarnation": 77, "lease": {"interval_s": 10, "duration_s": 30}}`
	onX        = "PUT /v1/services/s/instances/x"
)

// started returns a registration. It has no goroutine: the test runs its steps.
func started(t *testing.T, rules script, registration Registration) (*Handle, *handClock, *network) {
	t.Helper()
	client, clock, net := testClient(t, func(c *Config) { c.Nodes = []string{nodeA} }, rules.respond)
	registration.ID = "x"
	registration.Address = "10.0.0.9"
	if registration.Status == "" {
		registration.Status = Starting
	}
	handle, err := newHandle(client, "s", registration, 5)
	if err != nil {
		t.Fatal(err)
	}
	return handle, clock, net
}

// pass moves the clock on by this duration, and runs all steps that become due.
func pass(h *Handle, clock *handClock, by time.Duration) bool {
	end := clock.now() + by
	for {
		delay, more := h.step(context.Background())
		if !more {
			return false
		}
		if clock.now()+delay > end {
			clock.advance(end - clock.now())
			return true
		}
		clock.advance(delay)
	}
}

// Goal: a registration sends the fields that were given. Method: all fields.
func TestTheFieldsOfARegistration(t *testing.T) {
	rules := script{onX: responds(201, registered)}
	h, clock, net := started(t, rules, Registration{
		Port: 80, Zone: "a", Metadata: map[string]string{"k": "v"}, LeaseInterval: 10 * time.Second, Fields: map[string]any{"app_group": "g", "port": 1},
	})
	pass(h, clock, 0)
	equal(t, "body", net.last().body, map[string]any{
		"port": 80, "zone": "a", "metadata": map[string]any{"k": "v"}, "lease": map[string]any{"interval_s": 10}, "app_group": "g",
		"status": "STARTING", "incarnation": 5, "address": "10.0.0.9",
	})
	info := h.Info()
	equal(t, "info", []any{info.State, info.Status, info.Acknowledged, info.Incarnation, info.Address}, []any{Registered, Starting, Starting, 5, "10.0.0.9"})
	for _, wrong := range []Registration{{LeaseInterval: time.Millisecond}, {LeaseDuration: -time.Second}, {Fields: map[string]any{"x": func() {}}}} {
		if _, err := wrong.document(); !errors.Is(err, ErrInvalid) {
			t.Errorf("%v: the error is %v", wrong, err)
		}
	}
}

// Goal: heartbeats are sent in time. A new status is sent instead of a heartbeat. Method: two minutes pass. Then the
// status UP is set, and the node refuses it twice.
func TestHeartbeatsAndStatus(t *testing.T) {
	rules := script{onX: responds(201, registered), onX + "/renew": responds(204, "")}
	h, clock, net := started(t, rules, Registration{})
	pass(h, clock, 2*time.Minute)
	if n := h.Info().Renewals; n < 12 || n > 18 {
		t.Errorf("%d heartbeats in two minutes", n)
	}
	net.took()
	h.Up()
	rules[onX+"/status"] = responds(500, "")
	pass(h, clock, 0)
	pass(h, clock, 2*time.Second)
	equal(t, "not yet", h.Info().Acknowledged, Starting)
	if log := net.took(); len(log) < 3 || strings.Contains(strings.Join(log, " "), "renew") {
		t.Errorf("asked %v", log)
	}
	rules[onX+"/status"] = responds(200, registered)
	pass(h, clock, 10*time.Second)
	equal(t, "acknowledged", h.Info().Acknowledged, Up)
	equal(t, "a wrong one", errors.Is(h.SetStatus("up"), ErrInvalid), true)
}

// Goal: an instance that the registry has forgotten registers again. Only the response to this shows whether the
// registration has ended. Method: the node responds to heartbeats with 404 and 410.
func TestAForgottenInstanceRegistersAgain(t *testing.T) {
	for _, one := range []func() (int, string, map[string]string){problemOf(404, "unknown-instance"), problemOf(410, "cancelled")} {
		rules := script{onX: responds(201, registered), onX + "/renew": one}
		h, clock, net := started(t, rules, Registration{Status: Up})
		pass(h, clock, 10*time.Second)
		equal(t, "again", net.last().body["incarnation"], 5)
		equal(t, "state", h.State(), Registered)
		rules[onX] = problemOf(410, "cancelled")
		pass(h, clock, 10*time.Second)
		equal(t, "state", h.State(), Cancelled)
		equal(t, "continues", pass(h, clock, restoreWithin), false)
	}
}

// Goal: only some problems end a registration. Method: the node responds with each kind of problem.
func TestProblemsThatEndARegistration(t *testing.T) {
	for _, one := range []struct {
		status int
		kind   string
		state  State
	}{{400, "invalid-field", Refused}, {413, "too-large", Refused}, {503, "x", Registering}, {409, "x/y", Replaced}} {
		rules := script{onX: responds(201, registered), onX + "/renew": responds(204, "")}
		h, clock, _ := started(t, rules, Registration{})
		if one.status == 409 {
			pass(h, clock, 0) // after the first registration
			rules[onX+"/status"] = problemOf(409, "stale-incarnation")
			h.Up()
		} else {
			rules[onX] = problemOf(one.status, one.kind)
		}
		equal(t, one.kind, pass(h, clock, time.Second), one.state == Registering)
		equal(t, one.kind, h.State(), one.state)
		equal(t, "there is an error", h.Err() != nil, true)
	}
}

// Goal: a registration continues if a node does not know a parameter of the client. Method: the node responds to
// heartbeats with 400 invalid-parameter.
func TestAnOlderNodeDoesNotEndARegistration(t *testing.T) {
	rules := script{onX: responds(201, registered), onX + "/renew?incarnation=": problemOf(400, "invalid-parameter")}
	h, clock, _ := started(t, rules, Registration{})
	equal(t, "continues", pass(h, clock, time.Minute), true)
	equal(t, "state", h.State(), Registered)
	equal(t, "error", strings.Contains(h.Err().Error(), "400"), true)
}

// Goal: an instance can register after the wall clock was set back. Method: the node responds to the first PUT with 409
// or 410.
func TestAClockThatWasSetBack(t *testing.T) {
	for status, kind := range map[int]string{409: "stale-incarnation", 410: "cancelled"} {
		first := true
		rules := script{onX: func() (int, string, map[string]string) {
			if first {
				first = false
				return problem(status, kind)
			}
			return 201, registered, nil
		}}
		h, clock, net := started(t, rules, Registration{})
		pass(h, clock, 0)
		_, given := net.last().body["incarnation"]
		equal(t, "incarnation sent", given, false)
		equal(t, "incarnation of the node", h.Info().Incarnation, 77)
	}
}

// Goal: while no node responds, the client waits longer and longer between requests. Method: an hour passes without a
// registry.
func TestBackOff(t *testing.T) {
	h, clock, net := started(t, script{}, Registration{})
	pass(h, clock, time.Hour)
	if n := len(net.took()); n < 360 || n > 800 {
		t.Errorf("%d requests in an hour", n)
	}
	equal(t, "state", h.State(), Registering)
}

// Goal: heartbeats continue during a drain, and the cancel is the last request. Method: drains for one minute.
func TestDrain(t *testing.T) {
	rules := script{onX: responds(201, registered), onX + "/renew": responds(204, ""), onX + "/status": responds(200, registered), "DELETE ": responds(204, "")}
	h, clock, net := started(t, rules, Registration{Status: Up})
	pass(h, clock, 0)
	net.took()
	h.leave(time.Minute)
	equal(t, "state", h.State(), Cancelled)
	h.Up()
	equal(t, "status", h.Info().Status, OutOfService)
	equal(t, "continues", pass(h, clock, 59*time.Second), true)
	log := net.took()
	equal(t, "status first", log[0], "PUT "+nodeA+"/v1/services/s/instances/x/status")
	equal(t, "then heartbeats", len(log) >= 5 && strings.HasSuffix(log[5], "/renew?incarnation=5"), true)
	equal(t, "ends", pass(h, clock, time.Second), false)
	log = net.took()
	equal(t, "last", log[len(log)-1], "DELETE "+nodeA+"/v1/services/s/instances/x?incarnation=5")
	h.Up()
	equal(t, "no more", pass(h, clock, time.Hour), false)
	equal(t, "no more", len(net.took()), 0)
}

// Goal: the cancel is repeated until its time limit. Method: a node responds late, never, or with 404, 409 and 410.
func TestTheCancelIsRepeated(t *testing.T) {
	rules := script{onX: responds(201, registered), "DELETE ": responds(503, "")}
	h, clock, net := started(t, rules, Registration{})
	pass(h, clock, 0)
	net.took()
	h.leave(0)
	began := clock.now()
	equal(t, "ends", pass(h, clock, time.Minute), false)
	if lasted := clock.now() - began; lasted > 2*time.Second || len(net.took()) < 3 {
		t.Errorf("it lasted %v", lasted)
	}
	equal(t, "given up", h.unconfirmed, true)
	for _, rule := range []func() (int, string, map[string]string){
		problemOf(404, "unknown-instance"), problemOf(409, "stale-incarnation"), problemOf(410, "cancelled"), responds(204, ""),
	} {
		rules["DELETE "] = rule
		h, clock, _ := started(t, rules, Registration{})
		h.leave(time.Second) // no node has responded yet, so there is no drain
		equal(t, "ends", pass(h, clock, 0), false)
		equal(t, "acknowledged", h.unconfirmed, false)
		equal(t, "state", h.State(), Cancelled)
	}
}

// Goal: a program learns that the registry cannot be reached. Method: no node ever responds.
func TestWarningsIfNoNodeEverResponds(t *testing.T) {
	h, clock, _ := started(t, script{}, Registration{})
	var log []string
	h.config.Logf = func(format string, arguments ...any) { log = append(log, fmt.Sprintf(format, arguments...)) }
	pass(h, clock, time.Minute)
	h.leave(0)
	equal(t, "ends", pass(h, clock, time.Minute), false)
	close(h.ended)
	equal(t, "warnings", len(log), 2)
	equal(t, "first", strings.HasPrefix(log[0], "muster: no node responded to PUT /v1/services/s/instances/x"), true)
	equal(t, "last", log[len(log)-1], "muster: x of s is cancelled: no node had accepted its registration")
	equal(t, "error", h.Cancel(context.Background(), 0), "no node had accepted the registration of x of s")
}

// Goal: if the registry has forgotten an instance, the instance registers again before it drains. Method: the node was
// restarted without data, and the instance leaves before its next heartbeat.
func TestAForgottenInstanceDrains(t *testing.T) {
	forgotten := problemOf(404, "unknown-instance")
	rules := script{onX: responds(201, registered), onX + "/renew": responds(204, ""), onX + "/status": forgotten, "DELETE ": responds(204, "")}
	h, clock, net := started(t, rules, Registration{Status: Up})
	pass(h, clock, 0)
	net.took()
	h.leave(6 * time.Second)
	equal(t, "continues", pass(h, clock, 6*time.Second-1), true)
	equal(t, "registered again", net.last().body["status"], "OUT_OF_SERVICE")
	equal(t, "with the same incarnation", net.last().body["incarnation"], 5)
	equal(t, "asked", len(net.took()), 2)
	equal(t, "ends", pass(h, clock, 1), false)
	equal(t, "asked", net.took(), []string{"DELETE " + nodeA + "/v1/services/s/instances/x?incarnation=5"})
}

// Goal: the drain starts when a node accepts the status. Method: OUT_OF_SERVICE is accepted after half a second, after
// two seconds, and never.
func TestTheDrainStartsWhenANodeAcceptsTheStatus(t *testing.T) {
	for late, wanted := range map[time.Duration]time.Duration{
		500 * time.Millisecond: 6500 * time.Millisecond, 2 * time.Second: 7 * time.Second, time.Hour: 7 * time.Second,
	} {
		rules := script{onX: responds(201, registered), onX + "/renew": responds(204, ""), "DELETE ": responds(204, "")}
		h, clock, _ := started(t, rules, Registration{Status: Up})
		pass(h, clock, 0)
		rules[onX+"/status"] = func() (int, string, map[string]string) {
			if clock.now() < late {
				return 500, "", nil
			}
			return 200, registered, nil
		}
		h.leave(6 * time.Second)
		pass(h, clock, time.Minute)
		if lasted := clock.now(); lasted < wanted-time.Millisecond || lasted > wanted+time.Second/2 {
			t.Errorf("accepted after %v, cancelled after %v", late, lasted)
		}
	}
}

// Goal: an instance leaves within the time limit even if no node responds. Method: drains and cancels while no node
// responds.
func TestLeavingEndsInTime(t *testing.T) {
	for _, drain := range []time.Duration{0, 6 * time.Second} {
		rules := script{onX: responds(201, registered)}
		h, clock, _ := started(t, rules, Registration{Status: Up})
		pass(h, clock, 0)
		deletes := 0
		h.config.Transport = roundTrip(func(request *http.Request) (*http.Response, error) {
			if request.Method == http.MethodDelete {
				deletes++
			}
			deadline, _ := request.Context().Deadline()
			clock.advance(time.Until(deadline))
			return nil, errors.New("silent")
		})
		h.leave(drain)
		equal(t, "ends", pass(h, clock, time.Minute), false)
		if lasted := clock.now(); lasted > drain+2*time.Second || deletes == 0 {
			t.Errorf("drain %v: it lasted %v, with %d cancels", drain, lasted, deletes)
		}
	}
}

// Goal: a request that hangs does not delay the cancel. Method: a heartbeat gets no response while the instance leaves.
func TestAHangingHeartbeatIsStopped(t *testing.T) {
	rules := script{onX: responds(201, registered)}
	h, clock, _ := started(t, rules, Registration{Status: Up})
	pass(h, clock, 0)
	asked, cancelled := make(chan bool), false
	h.config.StopTimeout = 2 * time.Millisecond
	h.config.RequestTimeout = time.Hour
	h.config.Transport = roundTrip(func(request *http.Request) (*http.Response, error) {
		if cancelled = request.Method == http.MethodDelete; !cancelled {
			close(asked)
			<-request.Context().Done()
			return nil, request.Context().Err()
		}
		return &http.Response{StatusCode: 204, Header: http.Header{}, Body: http.NoBody}, nil
	})
	clock.advance(10 * time.Second)
	go func() {
		<-asked
		h.leave(0)
	}()
	equal(t, "ends", pass(h, clock, 0), false)
	equal(t, "cancelled", cancelled, true)
}

// Goal: Done stays open while a later process has the id, and closes after an operator's cancel. Method: the node
// gives each answer to the heartbeats, which must have no body.
func TestDoneStaysOpenWhileReplaced(t *testing.T) {
	for replacement, state := range map[string]State{"registered": Replaced, "cancelled": Cancelled} {
		client, clock, _ := testClient(t, nil, func(one asked) (int, string, map[string]string) {
			if !strings.Contains(one.path, "/renew") {
				return 201, registered, nil
			}
			equal(t, "fields in the body", len(one.body), 0)
			return 409, `{"type": "urn:muster:problem:stale-incarnation", "replacement": "` + replacement + `"}`, nil
		})
		h, err := newHandle(client, "s", Registration{ID: "x", Address: "10.0.0.9", Port: 8080, Status: Up}, 5)
		if err != nil {
			t.Fatal(err)
		}
		pass(h, clock, time.Minute)
		equal(t, "state", h.State(), state)
		equal(t, "done", isClosed(h.Done()), state == Cancelled)
		equal(t, "continues", pass(h, clock, restoreWithin), state == Replaced)
	}
}
