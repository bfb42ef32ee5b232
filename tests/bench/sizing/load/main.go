// Command load plays the clients of a fleet for ../whole_fleet.py. At the end of the last phase it prints what it has
// measured, as one line of JSON. It keeps its connections and ports until its standard input ends.
package main

import (
	"encoding/json"
	"flag"
	"io"
	"log"
	"os"
	"runtime"
	"runtime/debug"
	"time"
)

// Plan says what to play. Times count from Begin.
type Plan struct {
	Nodes                 []string // host:port
	Token                 string
	Begin                 int64     // Unix time in milliseconds
	PhaseEnds             []float64 // seconds
	StartSeconds          float64   // the instances start within this time
	Shard, Shards         int       // this process plays the Spring applications and watchers whose number % Shards is Shard
	Survivors             []string  // the nodes that run at the end
	Instances             int
	Connections           int
	Services              int
	Watchers              int
	ReplacementsPerSecond float64
	Spring                bool  // each instance is a Spring program; see spring.go
	WatchOnly             bool  // the Spring programs have the starter, and fetch nothing; see lookups.go
	CalledServices        []int // with WatchOnly: what each of them calls, in place of a random choice
	Large                 bool  // no TLS, small instances that are not probed, and replacements in all services at once
	EurekaClients         int
	EagerEurekaClients    int // these fetch the delta every second
}

// How often an instance renews, and a Eureka client fetches.
const interval = 30 * time.Second

var (
	plan  Plan
	begin time.Time
)

func now() time.Duration { return time.Since(begin) }

func sleepUntil(due time.Duration) { time.Sleep(due - now()) }

func seconds(count float64) time.Duration { return time.Duration(count * float64(time.Second)) }

// startIntervals returns for how many intervals the instances register. The readers connect during the next one.
func startIntervals() int { return int(allStarted() / interval) }

func allStarted() time.Duration { return seconds(plan.StartSeconds) }

func end() time.Duration { return seconds(plan.PhaseEnds[len(plan.PhaseEnds)-1]) }

// spread returns the time of number `index` of `count` events that are spread evenly over `period`.
func spread(index, count int, period time.Duration) time.Duration {
	return seconds(period.Seconds() * float64(index) / float64(count))
}

func main() {
	// Each part is a process of its own, with its own limit of open files.
	part := flag.String("part", "instances", "whom to play: instances, watchers or eureka")
	flag.Parse()
	if err := json.Unmarshal([]byte(flag.Arg(0)), &plan); err != nil {
		log.Fatal("the argument is no plan: ", err)
	}
	begin = time.Now().Add(time.Until(time.UnixMilli(plan.Begin)))
	// Idle threads of Go's scheduler spin, and the garbage collector reads every stack. Both take time from the nodes.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(300)
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()

	check := func() map[string]int { return nil }
	switch *part {
	case "instances":
		check = startFleet().checkNodes
	case "watchers":
		fleet := followFleet()
		if plan.WatchOnly {
			check = startLookups(fleet)
			break
		}
		watchers := startWatchers(fleet)
		check = func() map[string]int { return fleet.checkWatchers(watchers) }
	case "eureka":
		startEurekaClients()
		if plan.Spring {
			check = startFetchers()
		}
	default:
		log.Fatal("there is no part ", *part)
	}
	tally.followPhases()
	time.Sleep(5 * time.Second) // for the last responses and events
	json.NewEncoder(os.Stdout).Encode(map[string]any{"phases": tally.summary(), "lists": check()})
	select {}
}
