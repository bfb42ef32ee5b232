package main

import (
	"errors"
	"io"
	"math/rand"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// The pause between an application's first calls to two services. Each of them opens the stream again.
	lookupPause = 200 * time.Millisecond
	// How long the starter lets a first call wait for its list.
	lookupWaitMax = 10 * time.Second
	// After this time, a node closes the connection over which the streams were ended.
	nodeIdleTimeout = 120 * time.Second
	javaHeaders     = "Connection: keep-alive\r\nUser-Agent: Apache-HttpClient/5.5 (Java/17.0.15)\r\n"
)

var errNewName = errors.New("the application has looked up another service")

// startLookups plays the stream of each application with the starter. Unlike other watchers, it ends when its
// application is replaced. It returns the check of the lists.
func startLookups(followed *Fleet) func() map[string]int {
	fleet := &Fleet{places: make([]Place, plan.Instances)}
	running := make([]atomic.Pointer[Watcher], plan.Instances)
	fleet.playPlaces(func(instance Instance, due time.Duration) func(time.Duration) {
		watcher := newWatcher(followed, calledServices(int(instance.place)))
		running[instance.place].Store(watcher)
		go watcher.lookUp(int(instance.place), due)
		return func(time.Duration) { watcher.stop() }
	})
	return func() map[string]int {
		var watchers []*Watcher
		for place := plan.Shard; place < plan.Instances; place += plan.Shards {
			watchers = append(watchers, running[place].Load())
		}
		return followed.checkWatchers(watchers)
	}
}

// calledServices returns the services that the applications at a place call. All instances of a service call the same.
func calledServices(place int) []int {
	if plan.CalledServices != nil {
		return plan.CalledServices
	}
	return randomServices(rand.New(rand.NewSource(int64(serviceOf(place)))).Intn)
}

// lookUp adds one service after another to the stream, and then follows them until the application ends.
func (w *Watcher) lookUp(place int, due time.Duration) {
	sleepUntil(due)
	client := newClient("watcher", place)
	defer client.disconnect()
	w.ender = newClient("watcher", place)
	defer w.ender.disconnect()
	w.headers = "Accept: text/event-stream\r\nMuster-Caller: " + strings.ToUpper(serviceName(serviceOf(place))) + "\r\n" +
		javaHeaders
	for count := 1; count <= len(w.services) && !w.stopped.Load(); count++ {
		w.awaited = w.services[count-1]
		tally.add("unanswered", due, 1)
		w.listed = func() error {
			tally.add("unanswered", due, -1)
			tally.delay("first_list", due)
			if now()-due > lookupWaitMax {
				tally.add("failed", due, 1)
			}
			if w.listed, w.awaited = nil, noService; count < len(w.services) {
				return errNewName
			}
			return nil
		}
		w.followAtAnyNode(client, w.services[:count])
		if w.listed != nil { // the application has ended first
			tally.add("unanswered", due, -1)
		}
		due = now() + lookupPause
		sleepUntil(due)
		if count < len(w.services) && (w.stopped.Load() || !w.endStream(client)) {
			client.disconnect()
		}
		if conn := w.ender.conn; conn != nil && count == len(w.services)-1 {
			time.AfterFunc(nodeIdleTimeout, func() { conn.Close() })
		}
	}
}

// endStream asks the node over a second connection to end the stream, as the starter does. It returns whether the
// stream's connection can be used again. The events that it skips come again, since the cursor stays.
func (w *Watcher) endStream(client *Client) bool {
	if w.open.id == "" {
		return false
	}
	if w.ender.nodes[0] != client.nodes[0] {
		w.ender.disconnect()
		w.ender.nodes = slices.Clone(client.nodes)
	}
	response, err := w.ender.send("DELETE", "/v1/watch/"+w.open.id, javaHeaders, "")
	if err != nil || response.status != http.StatusNoContent {
		w.ender.disconnect()
		return false
	}
	client.conn.SetDeadline(time.Now().Add(aliveEvery() + alivePatience))
	if _, err = io.Copy(io.Discard, w.events); err == nil {
		_, err = client.reader.Discard(len("\r\n")) // there are no trailers
	}
	return err == nil
}
