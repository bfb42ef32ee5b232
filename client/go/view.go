package muster

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"time"
)

const (
	preserveMax  = 10 * time.Minute
	oldAfter     = time.Hour // a list from disk that is older is replaced by any response that is not empty
	rewriteAfter = 5 * time.Minute
	freshPolls   = 3
	never        = time.Duration(-1)
)

// view has what the client knows about one service, and updates it with each response. It is not safe for concurrent
// use. The caller passes the time.
type view struct {
	service        string
	poll, preserve time.Duration
	known          map[string]*Endpoint
	lastResponse   map[string]*Endpoint     // still valid after a 304
	preserved      map[string]time.Duration // the instances of known that responses lack, and for how long
	warned         bool                     // whether the log has a line about them
	tag            string
	source         Source
	confirmed      time.Duration // when a node last responded; `never` if none has since the start
	readAt         time.Duration
	diskAge        time.Duration // age of the list when it was read from disk; negative if unknown
	old            bool
	dirty          bool
	seen           bool // whether the service ever had an instance
	writeSchedule  writeSchedule
	shown          *List // the list for the program, without its age; nil after a change
	subscribers    map[chan struct{}]bool
}

func newView(service string, poll, preserve time.Duration) *view {
	return &view{
		service: service, poll: poll, preserve: preserve, known: map[string]*Endpoint{}, lastResponse: map[string]*Endpoint{},
		source: FromNowhere, confirmed: never, diskAge: never, subscribers: map[chan struct{}]bool{},
	}
}

func (v *view) set(known map[string]*Endpoint) {
	changed := v.source == FromNowhere || !equalLists(known, v.known)
	v.dirty, v.seen = v.dirty || changed, v.seen || len(known) > 0
	if v.known = known; changed {
		v.shown = nil
		v.notify()
	}
}

func equalLists(a, b map[string]*Endpoint) bool {
	return maps.EqualFunc(a, b, func(x, y *Endpoint) bool { return x == y || bytes.Equal(x.document, y.document) })
}

// ------------------------------------------------------------------------------------------------ disk

type serviceDocument struct {
	Nodes       []string          `json:"nodes"`
	Service     string            `json:"service"`
	ConfirmedAt int64             `json:"confirmed_at_ms"`
	Etag        string            `json:"etag"`
	Instances   []json.RawMessage `json:"instances"`
}

// read loads the list from the document of a cache file. It ignores a document of another cluster. The function ours
// reports whether one of these nodes is configured.
func (v *view) read(document []byte, files *cache, now time.Duration, wall time.Time, ours func(nodes []string) bool) {
	if document == nil {
		return
	}
	name, fields := cacheName(v.service), objectOf(document)
	if textOf(fields["service"]) != v.service {
		files.ignore(name, errors.New("it belongs to another service"))
		return
	}
	if !ours(textsOf(fields["nodes"])) {
		return // the first response replaces it
	}
	known, err := endpointsOf(document)
	if err != nil {
		files.ignore(name, err)
		return
	}
	var date float64
	v.diskAge = never
	if json.Unmarshal(fields["confirmed_at_ms"], &date) == nil {
		// The limit prevents an overflow of time.Duration.
		if age := float64(wall.UnixMilli()) - date; age >= 0 && age < float64(durationMax/time.Millisecond) {
			v.diskAge = time.Duration(age * float64(time.Millisecond))
		} else if age >= 0 {
			v.diskAge = durationMax
		}
	}
	if files.isDefault && v.diskAge > listAgeMax {
		return
	}
	v.old = v.diskAge > oldAfter
	v.readAt, v.source, v.known, v.lastResponse, v.seen, v.shown = now, FromDisk, known, known, true, nil
	v.tag = cleanTag(textOf(fields["etag"]))
	v.notify()
}

// writeDue returns the time of the next write, or false if there is nothing to write.
func (v *view) writeDue() (time.Duration, bool) {
	switch {
	case !v.seen || v.confirmed == never:
		return 0, false
	case v.dirty || !v.writeSchedule.begun:
		return v.writeSchedule.next(), true
	case v.confirmed > v.writeSchedule.at:
		return v.writeSchedule.at + rewriteAfter, true
	}
	return 0, false
}

// document returns the content of the file.
func (v *view) document(now time.Duration, wall time.Time, nodes []string) []byte {
	made := serviceDocument{
		Nodes: nodes, Service: v.service, ConfirmedAt: wall.Add(v.confirmed - now).UnixMilli(), Instances: []json.RawMessage{},
	}
	if len(v.preserved) == 0 {
		made.Etag = v.tag
	}
	for _, one := range v.sorted() {
		made.Instances = append(made.Instances, one.document)
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false) // leaves the instances unchanged
	if encoder.Encode(made) != nil {
		return nil // impossible: all parts were read as JSON
	}
	return bytes.TrimSuffix(text.Bytes(), []byte("\n"))
}

// --------------------------------------------------------------------------------------------- readers

func (v *view) sorted() []*Endpoint {
	all := make([]*Endpoint, 0, len(v.known))
	for _, id := range sortedKeys(v.known) {
		all = append(all, v.known[id])
	}
	return all
}

// ageless returns the list without its source and its age. Its state only tells whether it is Never.
func (v *view) ageless() *List {
	if v.shown == nil {
		v.shown = &List{Service: v.service, Endpoints: make([]Endpoint, 0, len(v.known)), Preserved: sortedKeys(v.preserved)}
		for _, one := range v.sorted() {
			v.shown.Endpoints = append(v.shown.Endpoints, *one)
		}
		if v.source == FromNowhere {
			v.shown.State = Never
		}
	}
	return v.shown
}

func (v *view) list(now time.Duration) *List {
	list := *v.ageless()
	list.Source = v.source
	switch {
	case v.confirmed != never:
		list.Age, list.State = now-v.confirmed, Fresh
		if list.Age > freshPolls*v.poll {
			list.State = Stale
		}
	case v.source == FromDisk:
		list.Age, list.State = never, CachedOnly
		if v.diskAge >= 0 {
			list.Age = v.diskAge + now - v.readAt
		}
	default:
		list.Age, list.State = never, Never
	}
	return &list
}
