// Command adapters makes the requests of compare.py's plan with the Go client, and prints their CPU seconds.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"muster.internal/muster"
)

var plan struct {
	URLs                       []string
	InFlight, Requests, Rounds int
}

func main() {
	check(json.Unmarshal([]byte(os.Args[1]), &plan))
	client, err := muster.New(muster.Config{CallConnectTimeout: time.Minute})
	check(err)
	// The default of two idle connections would hide the adapter's cost behind that of new connections.
	base := &http.Transport{MaxIdleConnsPerHost: plan.InFlight}
	adapter := client.RoundTripper(base)
	var rounds [][]float64
	for len(rounds) < plan.Rounds {
		rounds = append(rounds, []float64{secondsOf(base, plan.URLs), secondsOf(adapter, []string{"http://orders"}), secondsOf(adapter, plan.URLs)})
	}
	check(json.NewEncoder(os.Stdout).Encode(rounds))
}

func secondsOf(transport http.RoundTripper, hosts []string) float64 {
	web := http.Client{Transport: transport}
	var next atomic.Int32
	var workers sync.WaitGroup
	began := cpuSeconds()
	for count := 0; count < plan.InFlight; count++ {
		workers.Add(1)
		go func() {
			defer workers.Done()
			for at := int(next.Add(1)); at <= plan.Requests; at = int(next.Add(1)) {
				response, err := web.Get(fmt.Sprint(hosts[at%len(hosts)], "/items/", at))
				check(err)
				_, err = io.ReadAll(response.Body)
				check(err)
				check(response.Body.Close())
			}
		}()
	}
	workers.Wait()
	return cpuSeconds() - began
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
