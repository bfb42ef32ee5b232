package muster

import (
	"math/rand"
	"strings"
	"testing"
)

func checkSplit(t *testing.T, text []byte, random *fixed) {
	type read struct {
		Hundredths int
		Group      string
		Guarded    bool
	}
	var one struct {
		Like     string
		Metadata map[string]string
		Share    read
	}
	switch decode(t, text, &one); one.Like {
	case "balancer":
		checkBalancer(t, text, random)
	case "shares":
		checkShares(t, text, random)
	case "":
		got := shareOf(one.Metadata)
		same(t, one.Metadata, read{got.hundredths, got.group, got.guarded}, one.Share)
	default:
		t.Fatalf("no case is like %q", one.Like)
	}
}

// sharing returns an instance with this version and this metadata "muster-share".
func sharing(version, share string) instanceFields {
	return instanceFields{"metadata": map[string]string{"version": version, "muster-share": share}}
}

func canary(t *testing.T) *balancer {
	b, _, _ := balancerOf(t, nil, &fixed{}, listOfFields(t, map[string]instanceFields{
		"n": sharing("2", "10 version"), "o1": sharing("1", "90 others"), "o2": sharing("1", "90 others"),
	}))
	b.rng.random = rand.New(rand.NewSource(1))
	return b
}

// Goal: retries reach every group, and take no turn from first attempts. Method: no attempt of 1,000 requests is sent.
func TestRetriesOfASplitCall(t *testing.T) {
	b, first := canary(t), map[string]int{}
	for range 1000 {
		call, err := b.call(choice{policy: Automatic})
		if err != nil {
			t.Fatal(err)
		}
		first[call.Endpoint.ID]++
		tried := map[string]int{}
		for ; call != nil; call = call.Retry() {
			tried[call.Endpoint.ID]++
			call.End(CallerError)
			call.flight.outcome = NotSent // a free retry, without an ejection
		}
		same(t, "attempts", tried, map[string]int{"n": 1, "o1": 1, "o2": 1})
	}
	if first["n"] < 97 || first["n"] > 103 {
		t.Errorf("first attempts: %v", first)
	}
}

// Goal: the shares hold while the program excludes endpoints, as mustergrpc does with connections that are not ready.
// Method: excludes a part of a group, and a whole one.
func TestASplitCallWithExceptions(t *testing.T) {
	b := canary(t)
	picked := picks(t, b, choice{policy: Automatic, except: []string{"o1"}}, 1000)
	if n := strings.Count(picked, "n"); n < 97 || n > 103 || strings.Contains(picked, "o1") {
		t.Errorf("n got %d calls, o1 %d", n, strings.Count(picked, "o1"))
	}
	equal(t, "without the others", picks(t, b, choice{policy: Automatic, except: []string{"o1", "o2"}}, 3), "n n n")
}
