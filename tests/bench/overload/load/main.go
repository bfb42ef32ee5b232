// Command load offers requests to one server on loopback, for ../offered_load.py. It reads a Plan from standard input,
// and prints a Result for each step, as a line of JSON.
package main

import (
	"encoding/json"
	"log"
	"os"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"
)

// Plan says what to send.
type Plan struct {
	Port     int
	TLS      bool
	Keep     bool     // a connection that has got its response serves a later request
	Greeting []byte   // for gRPC: what a connection sends first; it may use the stream 1
	Requests [][]byte // are sent in turn; for gRPC, frames without their stream
	Steps    []Step
}

// Step has either a Rate, which does not depend on the responses, or Clients that each wait for their last response.
type Step struct {
	Rate    float64
	Clients int
	Settle  float64 // seconds before it is measured
	Measure float64 // seconds
}

// Result has rates per second. Offered is below the Rate of the step if this program could not keep up.
type Result struct {
	Offered float64 `json:"offered"`
	Served  float64 `json:"served"`
}

var (
	plan            Plan
	offered, served atomic.Int64
)

func seconds(count float64) time.Duration { return time.Duration(count * float64(time.Second)) }

func offer() {
	number := int(offered.Add(1))
	if ask(number, plan.Requests[number%len(plan.Requests)]) {
		served.Add(1)
	}
}

func (s Step) start(end time.Time) {
	for client := 0; client < s.Clients; client++ {
		go func() {
			for time.Now().Before(end) {
				offer()
			}
		}()
	}
	if s.Rate == 0 {
		return
	}
	go func() {
		for due := time.Now(); time.Now().Before(end); due = due.Add(seconds(1 / s.Rate)) {
			if early := time.Until(due); early > 0 {
				time.Sleep(early + 2*time.Millisecond) // to wake for each request would cost more than the request
			}
			go offer()
		}
	}()
}

func main() {
	if err := json.NewDecoder(os.Stdin).Decode(&plan); err != nil {
		log.Fatal("the input is no plan: ", err)
	}
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400)
	for _, step := range plan.Steps {
		step.start(time.Now().Add(seconds(step.Settle + step.Measure)))
		time.Sleep(seconds(step.Settle))
		began, offeredBefore, servedBefore := time.Now(), offered.Load(), served.Load()
		time.Sleep(seconds(step.Measure))
		took := time.Since(began).Seconds()
		json.NewEncoder(os.Stdout).Encode(Result{
			float64(offered.Load()-offeredBefore) / took, float64(served.Load()-servedBefore) / took})
	}
}
