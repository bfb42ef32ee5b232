package muster

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// weighted returns a list of endpoints "id:weight".
func weighted(texts ...string) *List {
	list := &List{Service: "s", State: Fresh}
	for _, text := range texts {
		id, weight, _ := strings.Cut(text, ":")
		list.Endpoints = append(list.Endpoints, Endpoint{ID: id, Status: Up, Address: "10.0.0.1", Port: 80, Weight: weightOf(map[string]string{"weight": weight})})
	}
	return list
}

func picks(t *testing.T, b *balancer, how choice, count int) string {
	t.Helper()
	var ids []string
	for len(ids) < count {
		one, err := b.pick(how)
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, one.ID)
	}
	return strings.Join(ids, " ")
}

// Goal: a balancer does not grow without limit. Method: gives it many lists, and reports about endpoints that are not
// listed. The shared cases test the rules for picking.
func TestEndpointsThatAreNotListedAreForgotten(t *testing.T) {
	b, _, list := balancerOf(t, nil, &fixed{}, weighted("a"))
	for n := 0; n < 100; n++ {
		b.report(fmt.Sprint("unknown", n), NetworkError)
		*list = weighted(fmt.Sprint("n", n))
		picks(t, b, choice{policy: ConsistentHash}, 1)
	}
	equal(t, "targets", len(b.targets)+len(b.groups[0].kinds[0].targets), 2)
}

// Goal: a call that began before its endpoint left and came back does not change the new numbers. Method: such a call.
func TestACallToAFormerEndpoint(t *testing.T) {
	b, _, list := balancerOf(t, nil, &fixed{}, weighted("a"))
	call, err := b.call(choice{policy: Automatic})
	if err != nil {
		t.Fatal(err)
	}
	for _, *list = range []*List{weighted("b"), weighted("a")} {
		picks(t, b, choice{policy: Automatic}, 1)
	}
	call.End(NetworkError)
	equal(t, "in flight", b.find("a").traffic.inFlight, 0)
	equal(t, "points", b.find("a").points, pointsAtStart)
	equal(t, "failures", len(b.groups[0].ejections), 0)
}

// Goal: a weight that cannot be read is logged once for a service. Method: several lists with such weights.
func TestAWeightThatCannotBeRead(t *testing.T) {
	b, _, list := balancerOf(t, nil, &fixed{}, nil)
	var logged []string
	b.config.Logf = func(format string, arguments ...any) { logged = append(logged, fmt.Sprintf(format, arguments...)) }
	for _, weight := range []string{"", "100", "1,5\n", "half"} {
		*list = listOfFields(t, map[string]instanceFields{"a": {"metadata": map[string]string{"weight": weight}}})
		b.update()
	}
	equal(t, fmt.Sprint(logged), len(logged) == 1 && strings.Contains(logged[0], `"1,5\n" of "a"`), true)
}

// Goal: Except holds in each policy and in the own zone, even if only an ejected endpoint is left. Method: such picks.
func TestExcept(t *testing.T) {
	b, _, _ := balancerOf(t, numbers{"zone": "near", "eject_after": 1.0}, &fixed{},
		listOfFields(t, map[string]instanceFields{"a": {"zone": "near"}, "b": {}, "c": {}}))
	b.report("c", NetworkError)
	for _, policy := range []Policy{Automatic, LeastActive, Adaptive, ConsistentHash, RoundRobin, Random} {
		equal(t, string(policy), picks(t, b, choice{policy: policy, except: []string{"a"}}, 2), "b b")
		equal(t, string(policy), picks(t, b, choice{policy: policy, except: []string{"a", "b"}}, 2), "c c")
	}
}

// Goal: the keys of an ejected endpoint spread over the others, and no other key moves. Method: 300 keys before and
// after.
func TestOnlyKeysOfAnEjectedEndpointMove(t *testing.T) {
	b, _, _ := balancerOf(t, numbers{"eject_after": 1.0}, &fixed{}, weighted("a", "b", "c", "d"))
	owners := func() []string {
		var all []string
		for n := 0; n < 300; n++ {
			all = append(all, picks(t, b, choice{policy: ConsistentHash, key: fmt.Sprint("user-", n)}, 1))
		}
		return all
	}
	before := owners()
	b.report("b", NetworkError)
	moved := map[string]int{}
	for n, owner := range owners() {
		if before[n] == "b" {
			moved[owner]++
		} else {
			equal(t, "owner", owner, before[n])
		}
	}
	if len(moved) != 3 || moved["b"] != 0 {
		t.Errorf("the keys of b went to %v", moved)
	}
}

// Goal: weights do not overflow, also where an int has 32 bits (GOARCH=386). Method: many endpoints with the greatest
// weight and the most points.
func TestGreatWeights(t *testing.T) {
	var names []string
	for n := 1000; n < 2100; n++ {
		names = append(names, fmt.Sprintf("n%d:%d", n, weightMax))
	}
	b, _, _ := balancerOf(t, nil, &fixed{0.5}, weighted(names...))
	b.update()
	for _, one := range b.targets {
		one.points = pointsMax
	}
	equal(t, "pick", picks(t, b, choice{policy: Adaptive}, 1), "n1550")
}

// Goal: no policy moves a call to an endpoint that has rejected its last one, unless the first endpoint is no better.
// Method: the first endpoint is busy, and each way in which its last call can have ended.
func TestCallsDoNotMoveToRejections(t *testing.T) {
	for _, policy := range []Policy{Automatic, LeastActive, Adaptive} {
		for last, wanted := range map[Outcome]string{Success: "a", Rejected: "b", ServerError: "b"} {
			b, clock, _ := balancerOf(t, nil, &fixed{}, weighted("a", "b"))
			b.report("a", last)
			b.report("b", Rejected)
			for n := 0; n < 10; n++ {
				b.find("a").traffic.begin(clock.now())
			}
			clock.advance(time.Second)
			equal(t, fmt.Sprint(policy, " after ", last), picks(t, b, choice{policy: policy}, 1), wanted)
		}
	}
}

// Goal: only the next first attempt after a failure leaves the round robin, and it takes no turn. Method: a random number
// that always draws the last endpoint.
func TestAFailureBreaksTheLockstep(t *testing.T) {
	random := &fixed{}
	b, _, _ := balancerOf(t, nil, random, weighted("a", "b", "c"))
	b.report("b", ServerError)
	random.value = 0.9
	equal(t, "picks", picks(t, b, choice{policy: Automatic}, 4), "c a b c")
}
