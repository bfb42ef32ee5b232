package muster

import (
	"context"
	"encoding/json"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

func checkEventStream(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		Text   []string
		Events []struct {
			Name, Data, ID string
			Retry          int64 `json:"retry_ms"`
		}
	}
	decode(t, text, &one)
	for _, split := range []func(io.Reader) io.Reader{iotest.DataErrReader, iotest.OneByteReader} {
		events := newEventStream(split(strings.NewReader(strings.Join(one.Text, ""))))
		for _, wanted := range one.Events {
			got, err := events.next()
			same(t, err, []any{got.name, string(got.data), got.id, got.retry.Milliseconds()}, []any{wanted.Name, wanted.Data, wanted.ID, wanted.Retry})
		}
		got, err := events.next()
		same(t, got, err, io.EOF)
	}
}

func checkWatchPath(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		Settings        numbers
		Services, Lists []string
		Long            int
		Path            string
		PathBytes       int `json:"path_bytes"`
	}
	decode(t, text, &one)
	client, _, _ := testClient(t, one.Settings.change, silent)
	w := newWatcher(client)
	if one.Lists != nil {
		w.changes.cursor = "c1"
	}
	for _, service := range one.Lists {
		w.changes.lists[service] = map[string]*Endpoint{}
	}
	if one.Long > 0 {
		one.Services = append(one.Services, strings.Repeat("x", one.Long))
	}
	services := map[string]*finder{}
	for _, service := range one.Services {
		services[service] = newFinder(client, service)
	}
	path := w.changes.restart(services, w.alive())
	if one.PathBytes > 0 {
		same(t, one, len(path), one.PathBytes)
	} else {
		same(t, one, path, one.Path)
	}
}

func checkStreamPauses(t *testing.T, text []byte, random *fixed) {
	var one struct {
		Settings numbers
		Streams  []struct {
			IDs     int
			Untried bool
			Retry   int64 `json:"retry_ms"`
			Wait    int64 `json:"wait_ms"`
		}
	}
	decode(t, text, &one)
	client, _, _ := testClient(t, one.Settings.change, silent)
	client.rng.random = random
	w := newWatcher(client)
	for _, stream := range one.Streams {
		same(t, stream, w.pause(stream.IDs > 1, time.Duration(stream.Retry)*time.Millisecond, stream.Untried).Milliseconds(), stream.Wait)
	}
}

type watchingStep struct {
	Full, Poll          []string
	Change, Cause       string
	Status              Status
	Removed, Ends       bool
	Event, ID           string
	List, Up, Preserved []string
	Polled              *bool
	Cursor              string
}

// event returns the event of the step. Its name is empty if it has only an id.
func (s *watchingStep) event(t *testing.T) event {
	one := event{name: s.Event, id: s.ID}
	if s.Full != nil {
		one.name, one.data = "service", []byte(listOf(s.Full...))
	}
	if s.Change == "" {
		return one
	}
	change := map[string]any{"service": "s", "id": s.Change, "cause": s.Cause, "instance": nil}
	if s.Status == "" {
		s.Status = Up
	}
	if !s.Removed {
		change["instance"] = instanceFields{"status": s.Status}.document(s.Change)
	}
	text, err := json.Marshal(change)
	if err != nil {
		t.Fatal(err)
	}
	one.name, one.data = "change", text
	return one
}

func checkWatching(t *testing.T, text []byte, random *fixed) {
	var one struct{ Steps []watchingStep }
	decode(t, text, &one)
	home := "404"
	client, clock, _ := testClient(t, func(c *Config) { c.Nodes = []string{nodeA} }, func(of asked) (int, string, map[string]string) {
		return (&registry{lists: map[string]string{nodeA: home}}).respond(of)
	})
	client.rng.random = random
	f, w := newFinder(client, "s"), newWatcher(client)
	f.step(context.Background())
	begin := func() {
		services := map[string]*finder{"s": f}
		w.changes.restart(services, w.alive())
		w.stream = &stream{node: nodeA, finders: services, synced: true, trusted: w.trusted, end: func() {}, events: make(chan event)}
		close(w.stream.events)
	}
	begin()
	for _, step := range one.Steps {
		clock.advance(100 * time.Millisecond)
		switch {
		case step.Ends:
			w.close()
		case step.Poll != nil:
			home = strings.Join(step.Poll, " ")
			f.poll(context.Background())
		default:
			if w.stream == nil {
				begin()
			}
			same(t, step, w.take(step.event(t)), nil)
		}
		list, up := f.list(), []string{}
		for _, endpoint := range list.Endpoints {
			if endpoint.Status == Up {
				up = append(up, endpoint.ID)
			}
		}
		if step.Up == nil {
			step.Up = step.List
		}
		same(t, step, strings.Fields(idsOf(list)), step.List)
		same(t, step, up, step.Up)
		same(t, step, list.Preserved, append([]string{}, step.Preserved...))
		if step.Polled != nil {
			same(t, step, !f.watched, *step.Polled)
		}
		if step.Cursor != "" {
			same(t, step, w.changes.cursor, step.Cursor)
		}
	}
}
