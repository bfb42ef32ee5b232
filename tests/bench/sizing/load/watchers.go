package main

import (
	"bufio"
	"bytes"
	"fmt"
	"math/rand"
	"strconv"
	"sync"
	"time"
)

const (
	servicesPerWatcher = 5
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
	fleet  *Fleet
	lists  map[int]List
	cursor string
}

func startWatchers(fleet *Fleet) (watchers []*Watcher) {
	parameter := "service"
	if plan.Spring {
		parameter = "vip"
	}
	for number := plan.Shard; number < plan.Watchers; number += plan.Shards {
		watcher := &Watcher{fleet: fleet, lists: map[int]List{}}
		path := "/v1/watch?alive_ms=" + strconv.FormatInt(aliveEvery().Milliseconds(), 10)
		for len(watcher.lists) < servicesPerWatcher {
			watcher.lists[rand.Intn(plan.Services)] = List{}
		}
		for service := range watcher.lists {
			path += "&" + parameter + "=" + serviceName(service)
		}
		watchers = append(watchers, watcher)
		start := allStarted() + spread(number, plan.Watchers, interval)
		if plan.Spring {
			start = spread(number, plan.Watchers, allStarted()) // with its application
		}
		go watcher.run(newClient("watcher", number), path, start)
	}
	return watchers
}

func (w *Watcher) run(client *Client, path string, start time.Duration) {
	sleepUntil(start)
	for {
		client.moveOn(w.follow(client, path))
		time.Sleep(time.Duration(rand.Int63n(int64(100 * time.Millisecond))))
	}
}

// follow reads one stream, and returns why it has ended.
func (w *Watcher) follow(client *Client, path string) error {
	headers := ""
	if w.cursor != "" {
		headers = "Last-Event-ID: " + w.cursor + "\r\n"
	}
	response, err := client.send("GET", path, headers, "")
	if err != nil {
		return err
	}
	if response.status != 200 {
		tally.add("failed", now(), 1)
		return fmt.Errorf("status %d", response.status)
	}
	for reader, event := bufio.NewReader(response.stream()), ""; ; {
		line, err := reader.ReadBytes('\n')
		if err != nil {
			return err
		}
		name, value, _ := bytes.Cut(line[:len(line)-1], []byte(": "))
		switch string(name) {
		case "event":
			event = string(value)
		case "data":
			w.apply(event, value)
		case "id":
			w.cursor, client.failures = string(value), 0
			client.conn.SetDeadline(time.Now().Add(aliveEvery() + alivePatience))
		}
	}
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
		} else if !known && w.cursor != "" && instance.generation > 0 {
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
