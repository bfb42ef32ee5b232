package muster

import (
	"fmt"
	"net/http"
	"testing"
	"time"
)

func isClosed(channel <-chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

func gone(replacement string) func() (int, string, map[string]string) {
	return responds(410, `{"type": "urn:muster:problem:cancelled", "next_incarnation": 6, "replacement": "`+replacement+`"}`)
}

// cancelledByOperator returns a registration that has just noticed the cancel, and what it logs from now on.
func cancelledByOperator(t *testing.T) (*Handle, script, *handClock, *network, *[]string) {
	rules := script{onX: responds(201, registered)}
	h, clock, net := started(t, rules, Registration{Status: Up, Port: 1})
	pass(h, clock, 0)
	rules[onX], rules[onX+"/renew"] = gone("cancelled"), gone("cancelled")
	pass(h, clock, 10*time.Second)
	equal(t, "state and Done", []any{h.State(), isClosed(h.Done())}, "[cancelled true]")
	net.took()
	log := new([]string)
	h.config.Logf = func(format string, arguments ...any) { *log = append(*log, fmt.Sprintf(format, arguments...)) }
	return h, rules, clock, net, log
}

// Goal: a restored instance returns with its present status. Method: its first return gets no response.
func TestARestoredInstanceReturns(t *testing.T) {
	h, rules, clock, net, log := cancelledByOperator(t)
	_ = h.SetStatus(Down)
	rules[onX], rules[onX+"/renew"] = responds(503, ""), gone("restored")
	pass(h, clock, time.Minute)
	equal(t, "state", h.State(), Cancelled)
	rules[onX] = func() (int, string, map[string]string) {
		sent := net.log[len(net.log)-1]
		equal(t, "the return", []any{sent.tag, sent.body["incarnation"], sent.body["status"]}, "[* 6 DOWN]")
		rules[onX+"/renew"] = responds(204, "")
		return 201, registered, nil
	}
	equal(t, "continues", pass(h, clock, 2*restoreWithin), true)
	equal(t, "state and Done", []any{h.State(), isClosed(h.Done())}, "[registered false]")
	equal(t, "log", *log, "[muster: x of s is registered again]")
	rules["DELETE "] = responds(204, "")
	h.leave(0)
	pass(h, clock, 0)
	equal(t, "the last request", net.last().method, http.MethodDelete)
}

// Goal: a cancel that is undone between two heartbeats does not end the program. Method: the first answer is "restored".
func TestARestoreBeforeTheNextHeartbeat(t *testing.T) {
	rules := script{onX: responds(201, registered), onX + "/renew": gone("restored")}
	h, clock, net := started(t, rules, Registration{Status: Up})
	pass(h, clock, 0)
	done := h.Done()
	rules[onX] = func() (int, string, map[string]string) {
		if net.log[len(net.log)-1].tag != "*" {
			return gone("restored")()
		}
		return 201, registered, nil
	}
	pass(h, clock, 10*time.Second)
	equal(t, "state, incarnation and Done", []any{h.State(), h.Info().Incarnation, isClosed(done)}, "[registered 77 false]")
}

// Goal: without a restore, the client only sends quiet heartbeats, for an hour. Method: every other kind of answer.
func TestACancelledInstanceStaysOut(t *testing.T) {
	for _, answer := range []func() (int, string, map[string]string){
		gone("cancelled"), gone("left"), gone("registered"), problemOf(404, "unknown-instance"), problemOf(400, "invalid-field"),
		responds(204, ""), responds(401, ""), responds(0, ""),
	} {
		h, rules, clock, net, log := cancelledByOperator(t)
		rules[onX+"/renew"] = answer
		why := h.Err()
		equal(t, "continues", pass(h, clock, restoreWithin-time.Minute), true)
		equal(t, "continues after the hour", pass(h, clock, time.Minute), false)
		sent := net.took()
		equal(t, "one heartbeat in each interval", len(sent) >= 359 && len(sent) <= 515, true)
		for _, one := range sent {
			equal(t, "request", one, "PUT "+nodeA+"/v1/services/s/instances/x/renew?incarnation=5")
		}
		equal(t, "state, error and log", []any{h.State(), h.Err(), *log}, []any{Cancelled, why, "[]"})
	}
}

// Goal: leaving ends the wait at once, and for good. Method: leaves during a heartbeat, which is answered "restored".
func TestLeavingEndsTheWaitForARestore(t *testing.T) {
	h, rules, clock, net, _ := cancelledByOperator(t)
	rules[onX+"/renew"] = func() (int, string, map[string]string) {
		h.leave(time.Minute)
		equal(t, "the request is stopped", h.requests.Err() != nil, true)
		return gone("restored")()
	}
	equal(t, "continues", pass(h, clock, time.Minute), false)
	equal(t, "requests and state", []any{len(net.took()), h.State()}, "[1 cancelled]")
}
