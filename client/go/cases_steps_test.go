package muster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"
)

// numbers are the settings of a case, by their names in docs/clients/overview.md.
type numbers map[string]any

func (n numbers) of(name string) int {
	number, _ := n[name].(float64)
	return int(number)
}

func (n numbers) change(c *Config) {
	of := func(name string) time.Duration { return time.Duration(n.of(name)) * time.Millisecond }
	c.ClientID, c.Preserve, c.Eject, c.EjectMax = "client-12", of("preserve_ms"), of("eject_ms"), of("eject_max_ms")
	c.Poll, c.EjectAfter, c.QuarantineMax, c.WarmUp = of("poll_ms"), n.of("eject_after"), of("quarantine_max_ms"), of("warm_up_ms")
	c.Zone, _ = n["zone"].(string)
}

// instanceFields are the fields of an instance that a case sets. The other fields get defaults.
type instanceFields map[string]any

func (f instanceFields) document(id string) map[string]any {
	made := map[string]any{"id": id, "status": "UP", "address": "10.0.0.1", "port": 80, "lease": map[string]any{"duration_s": 90}}
	for name, value := range f {
		made[name] = value
	}
	if weight, given := f["weight"].(float64); given {
		made["metadata"] = map[string]string{"weight": strconv.Itoa(int(weight))}
	}
	return made
}

func listOfFields(t *testing.T, instances map[string]instanceFields) *List {
	t.Helper()
	var documents []map[string]any
	for id, fields := range instances {
		documents = append(documents, fields.document(id))
	}
	text, err := json.Marshal(map[string]any{"instances": append([]map[string]any{}, documents...)})
	if err != nil {
		t.Fatal(err)
	}
	known, err := endpointsOf(text)
	if err != nil {
		t.Fatal(err)
	}
	v := newView("s", time.Second, 0)
	v.accept(known, 0)
	return v.list(0)
}

type balancerStep struct {
	Instances map[string]instanceFields
	Random    *float64
	Advance   int64 `json:"advance_ms"`
	Report    string
	Success   bool
	Times     int
	Policy    Policy
	Secure    bool
	Metadata  map[string]string
	Key       string
	Pick      []string
	PickError string `json:"pick_error"`
	Ejected   []string
}

// balancerOf returns a balancer with these settings. Its list is the one that the result points to.
func balancerOf(t testing.TB, settings numbers, random *fixed, list *List) (*balancer, *handClock, **List) {
	client, clock, _ := testClient(t, settings.change, silent)
	client.rng.random = random
	newest := &list
	return newBalancer(&client.config, clock, client.rng, func() *List { return *newest }), clock, newest
}

func checkBalancer(t *testing.T, text []byte, random *fixed) {
	var one struct {
		Settings  numbers
		Instances map[string]instanceFields
		Steps     []balancerStep
	}
	decode(t, text, &one)
	b, clock, list := balancerOf(t, one.Settings, random, listOfFields(t, one.Instances))
	for _, step := range one.Steps {
		if step.Instances != nil {
			*list = listOfFields(t, step.Instances)
		}
		if step.Random != nil {
			random.value = *step.Random
		}
		clock.advance(time.Duration(step.Advance) * time.Millisecond)
		for n := 0; step.Report != "" && n < greatestInt(step.Times, 1); n++ {
			b.report(step.Report, map[bool]Outcome{true: Success, false: NetworkError}[step.Success])
		}
		if step.Policy == "" {
			step.Policy = RoundRobin
		}
		how := choice{policy: step.Policy, secure: step.Secure, metadata: step.Metadata, key: step.Key}
		if step.Pick != nil {
			same(t, step, strings.Fields(picks(t, b, how, len(step.Pick))), step.Pick)
		}
		if step.PickError != "" {
			_, err := b.pick(how)
			same(t, err, errors.Is(err, ErrNoEndpoint) && strings.Contains(err.Error(), step.PickError), true)
		}
		if step.Ejected != nil {
			same(t, step, b.ejected(), step.Ejected)
		}
	}
}

type callStep struct {
	Instances map[string]instanceFields
	Random    *float64
	Advance   int64 `json:"advance_ms"`
	Call      string
	Policy    Policy
	Key       *string
	End       string
	Outcome   Outcome
	Times     int
	InFlight  map[string]int `json:"in_flight"`
	Points    map[string]int
	Ejected   []string
}

func (s *callStep) options() []PickOption {
	if s.Policy == "" {
		s.Policy = Automatic
	}
	if s.Key == nil {
		return []PickOption{Use(s.Policy)}
	}
	return []PickOption{Use(s.Policy), Key(*s.Key)}
}

func checkCalls(t *testing.T, text []byte, random *fixed) {
	var one struct {
		Settings  numbers
		Instances map[string]instanceFields
		Steps     []callStep
	}
	decode(t, text, &one)
	b, clock, list := balancerOf(t, one.Settings, random, listOfFields(t, one.Instances))
	calls := map[string][]*Call{} // that have not ended, by endpoint
	for _, step := range one.Steps {
		if step.Instances != nil {
			*list = listOfFields(t, step.Instances)
		}
		if step.Random != nil {
			random.value = *step.Random
		}
		clock.advance(time.Duration(step.Advance) * time.Millisecond)
		if step.Call != "" {
			how, err := choiceOf(Automatic, step.options())
			same(t, step, err, nil)
			call, err := b.call(how)
			if err != nil {
				t.Fatal(err)
			}
			same(t, step, call.Endpoint.ID, step.Call)
			calls[call.Endpoint.ID] = append(calls[call.Endpoint.ID], call)
		}
		if step.End != "" {
			oldest := calls[step.End][0]
			calls[step.End] = calls[step.End][1:]
			oldest.End(step.Outcome)
			for n := 0; n < step.Times; n++ {
				b.begin(oldest.flight.target).End(step.Outcome)
			}
		}
		b.update()
		for id, wanted := range step.InFlight {
			same(t, step, b.find(id).traffic.inFlight, wanted)
		}
		for id, wanted := range step.Points {
			same(t, step, b.find(id).points, wanted)
		}
		if step.Ejected != nil {
			same(t, step, b.ejected(), step.Ejected)
		}
	}
}

func checkAutomatic(t *testing.T, text []byte, random *fixed) {
	var one struct {
		Instances map[string]int
		Steps     []struct {
			Advance                  int64 `json:"advance_ms"`
			Call, Report             string
			Length                   int64 `json:"ms"`
			Stream                   int64 `json:"stream_ms"`
			Outcome                  Outcome
			Times, Status, Turns     int
			Harm, Difference, Points *float64
			LeavingShare             *float64 `json:"leaving_share"`
		}
	}
	decode(t, text, &one)
	b, clock, _ := balancerOf(t, numbers{"eject_after": 1000.0}, random, weighted(fmt.Sprint("a:", one.Instances["a"]), fmt.Sprint("b:", one.Instances["b"])))
	b.update()
	for _, step := range one.Steps {
		clock.advance(time.Duration(step.Advance) * time.Millisecond)
		for n := 0; step.Call != "" && n < greatestInt(step.Times, 1); n++ {
			call := b.begin(b.find(step.Call))
			defer call.End(CallerError) // keeps it from the garbage collector
			if clock.advance(time.Duration(step.Length) * time.Millisecond); step.Status != 0 {
				call.Responded(step.Status)
			}
			if clock.advance(time.Duration(step.Stream) * time.Millisecond); step.Outcome != "" {
				call.End(step.Outcome)
			}
		}
		for n := 0; step.Report != "" && n < greatestInt(step.Times, 1); n++ {
			b.report(step.Report, step.Outcome)
		}
		for n := 0; n < step.Turns; n++ {
			b.pick(choice{policy: Automatic})
		}
		first, second, known := b.find("a"), b.find("b"), evidence{b.groups[0].service, clock.now()}
		same(t, step, known.isSuspect(&first.traffic) || known.harm(first, second) <= 0, true)
		check := func(name string, got float64, wanted *float64) {
			if wanted != nil && !(math.Abs(got-*wanted) <= 0.03) {
				t.Errorf("the %s is %v, not %v", name, got, *wanted)
			}
		}
		check("harm", known.harm(first, second), step.Harm)
		check("difference", known.difference(first, second), step.Difference)
		check("leaving share", known.leavingShare(first, second), step.LeavingShare)
		check("number of points", float64(first.points), step.Points)
	}
}

func checkConsistentHash(t *testing.T, text []byte, random *fixed) {
	var one struct {
		Key       string
		Slot      *uint32
		Value     uint32
		Distance  *uint64
		Instances map[string]float64
		Keys      map[string]string
	}
	decode(t, text, &one)
	if one.Slot != nil {
		same(t, one.Key, slotOf(one.Key), *one.Slot)
	}
	if one.Distance != nil {
		same(t, one.Value, distance(one.Value), *one.Distance)
	}
	instances := map[string]instanceFields{}
	for id, weight := range one.Instances {
		instances[id] = instanceFields{"weight": weight}
	}
	b, _, _ := balancerOf(t, nil, random, listOfFields(t, instances))
	for key, owner := range one.Keys {
		same(t, key, picks(t, b, choice{policy: ConsistentHash, key: key}, 1), owner)
	}
}

func greatestInt(a, b int) int {
	if a > b {
		return a
	}
	return b
}

type nodeStep struct {
	Advance    int64 `json:"advance_ms"`
	Failure    string
	Times      int
	Ago        int64  `json:"sent_ms_ago"`
	RetryAfter string `json:"retry_after"`
	Success    string
	Discover   []string
	Sender     string
	Tried      []string
	Request    json.RawMessage
	Order      []string
	Discovered []string
	Quarantine map[string]int64 `json:"quarantine_ms"`
}

func checkNodeSelection(t *testing.T, text []byte, random *fixed) {
	var one struct {
		Nodes    []string
		ClientID string `json:"client_id"`
		Settings numbers
		Steps    []nodeStep
	}
	decode(t, text, &one)
	client, clock, _ := testClient(t, func(c *Config) {
		one.Settings.change(c)
		if c.Nodes = one.Nodes; c.Nodes == nil {
			c.Nodes = []string{nodeA, nodeB, "http://c:1"}
		}
		if one.ClientID != "" {
			c.ClientID = one.ClientID
		}
	}, silent)
	client.rng.random = random
	for _, step := range one.Steps {
		takeNodeStep(t, client, clock, step)
	}
}

func takeNodeStep(t *testing.T, client *Client, clock *handClock, step nodeStep) {
	t.Helper()
	nodes := client.nodes
	clock.advance(time.Duration(step.Advance) * time.Millisecond)
	for n := 0; step.Failure != "" && n < greatestInt(step.Times, 1); n++ {
		nodes.failed(step.Failure, clock.now()-time.Duration(step.Ago)*time.Millisecond, step.RetryAfter)
	}
	if step.Success != "" {
		nodes.succeeded(step.Success)
	}
	if step.Discover != nil {
		nodes.discover(step.Discover, step.Sender)
	}
	if step.Request != nil {
		tried := map[string]bool{}
		for _, url := range step.Tried {
			tried[url] = true
		}
		url, found := nodes.next(tried, len(tried) == 2, false)
		wanted := textOf(step.Request)
		same(t, fmt.Sprintf("%+v", step), []any{url, found}, []any{wanted, wanted != ""})
	}
	shown := client.Nodes()
	if step.Order != nil {
		same(t, step, shown.Order, step.Order)
	}
	if step.Discovered != nil {
		same(t, step, shown.Discovered, step.Discovered)
	}
	if step.Quarantine != nil {
		left := map[string]int64{}
		for url, duration := range shown.Quarantined {
			left[url] = duration.Milliseconds()
		}
		same(t, step, left, step.Quarantine)
	}
}

// preservationPoll is one step of a case. It says when to poll, how often, and which list each poll must result in. The
// same JSON object also changes the responses of the nodes; registryResponse reads that part.
type preservationPoll struct {
	After           *int64 `json:"after_ms"`
	Times           int
	List, Preserved []string
}

func checkPreservation(t *testing.T, text []byte, random *fixed) {
	var one struct {
		Settings numbers
		Polls    []json.RawMessage
	}
	decode(t, text, &one)
	registry := map[string]json.RawMessage{} // `home` and its events
	client, clock, _ := testClient(t, func(c *Config) { one.Settings.change(c); c.Poll = time.Second }, func(of asked) (int, string, map[string]string) {
		return registryResponse(t, registry, of)
	})
	client.rng.random = random
	f := newFinder(client, "s")
	for _, text := range one.Polls {
		var poll preservationPoll
		decode(t, text, &poll)
		decode(t, text, &registry)
		after := int64(1000)
		if poll.After != nil {
			after = *poll.After
		}
		for n := 0; n < greatestInt(poll.Times, 1); n++ {
			clock.advance(time.Duration(after) * time.Millisecond)
			f.poll(context.Background())
			equal(t, string(text), []any{strings.Fields(idsOf(f.list())), f.list().Preserved}, []any{poll.List, poll.Preserved})
		}
	}
}

func registryResponse(t *testing.T, registry map[string]json.RawMessage, of asked) (int, string, map[string]string) {
	t.Helper()
	if strings.HasPrefix(of.path, "/v1/events") {
		var named [][2]string
		if text, given := registry["home_events"]; given {
			decode(t, text, &named)
		}
		var events []string
		for _, event := range named {
			events = append(events, fmt.Sprintf(`{"id": %q, "cause": %q}`, event[0], event[1]))
		}
		return 200, fmt.Sprintf(`{"events": [%s]}`, strings.Join(events, ", ")), nil
	}
	var ids []string
	decode(t, registry["home"], &ids)
	if ids == nil {
		return problem(404, "unknown-service")
	}
	return 200, listOf(ids...), nil
}
