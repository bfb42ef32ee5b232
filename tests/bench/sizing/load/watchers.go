package main

import (
	"bufio"
	"bytes"
	"fmt"
	"math/rand"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	servicesPerWatcher = 5
	noService          = -1
	alivePatience      = 1500 * time.Millisecond
)

// aliveEvery returns how often a stream gets a sign of life: the API's default, or what muster's own clients ask for.
func aliveEvery() time.Duration {
	if plan.Large {
		return 15 * time.Second
	}
	return 2 * time.Second
}

// List has the instances of one service.
type List map[Instance]struct{}

// Watcher follows some services over one stream, and keeps their lists.
type Watcher struct {
	sync.Mutex
	fleet    *Fleet
	services []int
	lists    map[int]List
	cursor   string
	covered  []int // the services of the stream that sent the cursor; none if its node was refilling or isolated
	longLine SharedBuffer
	// The rest is for lookups.go.
	headers string
	awaited int          // the service whose first list is to come
	listed  func() error // if it is set, it is called when a stream has sent its lists; an error ends the stream
	conn    net.Conn
	open    Response // of the last stream
	events  *bufio.Reader
	ender   *Client
	stopped atomic.Bool
}

func newWatcher(fleet *Fleet, services []int) *Watcher {
	watcher := &Watcher{fleet: fleet, services: services, lists: map[int]List{}, awaited: noService}
	for _, service := range services {
		watcher.lists[service] = List{}
	}
	return watcher
}

func randomServices(below func(int) int) (services []int) {
	for chosen := map[int]bool{}; len(services) < servicesPerWatcher; {
		if service := below(plan.Services); !chosen[service] {
			chosen[service], services = true, append(services, service)
		}
	}
	return services
}

func watchPath(services []int) string {
	parameter := "service"
	if plan.Spring {
		parameter = "vip"
	}
	path := "/v1/watch?alive_ms=" + strconv.FormatInt(aliveEvery().Milliseconds(), 10)
	for _, service := range services {
		path += "&" + parameter + "=" + serviceName(service)
	}
	return path
}

func startWatchers(fleet *Fleet) (watchers []*Watcher) {
	for number := plan.Shard; number < plan.Watchers; number += plan.Shards {
		watcher, client := newWatcher(fleet, randomServices(rand.Intn)), newClient("watcher", number)
		watchers = append(watchers, watcher)
		start := allStarted() + spread(number, plan.Watchers, interval)
		if plan.Spring {
			start = spread(number, plan.Watchers, allStarted()) // with its application
		}
		go func() {
			sleepUntil(start)
			watcher.followAtAnyNode(client, watcher.services)
		}()
	}
	return watchers
}

// followAtAnyNode returns when the watcher is stopped, or needs another stream.
func (w *Watcher) followAtAnyNode(client *Client, services []int) {
	for {
		err := w.follow(client, services)
		if err == errNewName || w.stopped.Load() {
			return
		}
		client.moveOn(err)
		time.Sleep(time.Duration(rand.Int63n(int64(100 * time.Millisecond))))
	}
}

func (w *Watcher) stop() {
	w.Lock()
	defer w.Unlock()
	if w.stopped.Store(true); w.conn != nil {
		w.conn.Close()
	}
}

// starterHeaders returns the headers with which the starter saves bytes. Each address has the service of its name.
func (w *Watcher) starterHeaders() string {
	headers := "Muster-Omit: idle-ids,not-up\r\n"
	if len(w.covered) == 0 {
		return headers
	}
	vips, services := "", ""
	for _, service := range w.covered {
		vips += "&vip=" + serviceName(service)
		services += "&service=" + serviceName(service)
	}
	return headers + "Muster-Resume: " + vips[1:] + services + "\r\n"
}

// follow reads one stream, and returns why it has ended.
func (w *Watcher) follow(client *Client, services []int) error {
	headers := w.headers
	if plan.Spring {
		headers += w.starterHeaders()
	}
	if w.cursor != "" {
		headers += "Last-Event-ID: " + w.cursor + "\r\n"
	}
	response, err := client.send("GET", watchPath(services), headers, "")
	w.Lock()
	w.conn = client.conn
	w.Unlock()
	if w.stopped.Load() {
		return net.ErrClosed
	}
	if err != nil {
		return err
	}
	if response.status != 200 {
		tally.add("failed", now(), 1)
		return fmt.Errorf("status %d", response.status)
	}
	w.open, w.events = response, bufio.NewReaderSize(response.stream(), readerBytes)
	for isolated, event := false, ""; ; {
		line, err := w.readLine()
		if err != nil {
			return err
		}
		name, value, _ := bytes.Cut(line[:len(line)-1], []byte(": "))
		switch string(name) {
		case "event":
			event = string(value)
		case "data":
			w.apply(event, value)
			if event == "synced" {
				isolated = bytes.Contains(value, []byte(`"isolated":true`))
			}
		case ":": // a sign of life without an id
			client.failures = 0
			client.conn.SetDeadline(time.Now().Add(aliveEvery() + alivePatience))
		case "id":
			w.cursor, w.covered, client.failures = string(value), services, 0
			if response.refills || isolated {
				w.covered = nil
			}
			client.conn.SetDeadline(time.Now().Add(aliveEvery() + alivePatience))
			if w.listed != nil {
				if err := w.listed(); err != nil {
					return err
				}
			}
		}
	}
}

// readLine returns a line that is valid until the next read. Only a long one is copied.
func (w *Watcher) readLine() ([]byte, error) {
	w.longLine.release()
	line, err := w.events.ReadSlice('\n')
	if err != bufio.ErrBufferFull {
		return line, err
	}
	long := w.longLine.borrow()
	for long.Write(line); err == bufio.ErrBufferFull; long.Write(line) {
		line, err = w.events.ReadSlice('\n')
	}
	return long.Bytes(), err
}

func (w *Watcher) apply(event string, data []byte) {
	if event != "service" && event != "change" {
		return
	}
	service, _ := numberAfter(data, `"service":"service-`)
	listed := instancesIn(data)
	removed := bytes.HasSuffix(data, []byte(`"instance":null}`))
	w.Lock()
	defer w.Unlock()
	list := w.lists[service]
	for instance := range listed {
		_, known := list[instance]
		if removed {
			delete(list, instance)
		} else if !known && w.cursor != "" && service != w.awaited && instance.generation > 0 {
			tally.delay("event", time.Duration(w.fleet.places[instance.place].replacedAt.Load()))
		}
		if !removed {
			list[instance] = struct{}{}
		}
	}
	if event == "service" {
		w.lists[service] = listed
	}
}

// instancesIn finds the ids in a JSON text. A parser would cost more than the node that wrote the text.
func instancesIn(data []byte) List {
	list := List{}
	for {
		place, rest := numberAfter(data, `"id":"`)
		if rest == nil {
			return list
		}
		generation, rest := numberAfter(rest, ".")
		list[Instance{int32(place), int32(generation)}] = struct{}{}
		data = rest
	}
}

// numberAfter returns the number after the first `mark`, and the text after it, which is nil if there is no mark.
func numberAfter(text []byte, mark string) (number int, rest []byte) {
	_, rest, _ = bytes.Cut(text, []byte(mark))
	for ; len(rest) > 0 && '0' <= rest[0] && rest[0] <= '9'; rest = rest[1:] {
		number = number*10 + int(rest[0]-'0')
	}
	return number, rest
}
