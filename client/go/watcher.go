package muster

import (
	"context"
	"errors"
	"time"
)

const (
	gatherTime = 100 * time.Millisecond // so that services which a program finds together need one request
	spreadTime = 100 * time.Millisecond // the clients of a node that fails open their next streams within this time
	aliveMin   = time.Second            // the limits of alive_ms
	aliveMax   = 2 * time.Second
	notDue     = 2 * durationMax
)

var (
	errSilent    = errors.New("the stream is silent")
	errNotSynced = errors.New("the stream did not begin in time; perhaps a proxy collects responses")
)

// watcher follows one stream for all services of a client, on a goroutine of its own.
type watcher struct {
	config   *Config
	caller   *caller
	clock    clock
	rng      *rng
	finders  func() map[string]*finder // all services of the client
	discover func()                    // makes node discovery ask now

	added     chan struct{} // has a message if there are new services, or the program has a new name
	responded chan string   // a node that has responded to node discovery, and is not isolated

	// The goroutine owns these.
	stream   *stream
	changes  changes
	failures int             // streams that failed in a row
	trusted  bool            // whether the last stream that sent a cursor was proven
	avoided  map[string]bool // the nodes whose streams have failed since one worked
	due      time.Duration   // when to open the next stream
}

func newWatcher(c *Client) *watcher {
	return &watcher{
		config: &c.config, caller: c.caller, clock: c.clock, rng: c.rng, finders: c.allFinders, discover: c.discovery.askNow, due: notDue,
		added: make(chan struct{}, 1), responded: make(chan string, 1), changes: changes{lists: map[string]map[string]*Endpoint{}},
		avoided: map[string]bool{},
	}
}

func (w *watcher) run(ctx context.Context) {
	for ctx.Err() == nil {
		w.step(ctx)
	}
	w.close()
}

// step waits until something happens, and handles it.
func (w *watcher) step(ctx context.Context) {
	var events chan event
	if w.stream != nil {
		events = w.stream.events
	}
	alarm, stop := w.clock.alarm(max(w.next()-w.clock.now(), 0))
	defer stop()
	select {
	case <-ctx.Done():
	case <-w.added:
		if w.stream != nil || w.due == notDue {
			w.due = min(w.due, w.clock.now()+gatherTime)
		}
	case node := <-w.responded:
		if s := w.stream; s != nil && node != s.node && !w.avoided[node] && (s.isolated || w.caller.nodes.before(node, s.node)) {
			w.open(ctx, node)
		}
	case one, more := <-events:
		var err error
		if more {
			err = w.take(one)
		} else {
			err = w.stream.err
		}
		if err != nil && ctx.Err() == nil {
			w.failed(err)
		}
	case <-alarm:
		w.wake(ctx)
	}
}

// next returns when to call wake.
func (w *watcher) next() time.Duration {
	switch {
	case w.stream == nil:
		return w.due
	case !w.stream.synced:
		return w.stream.sent + w.config.RequestTimeout
	}
	return min(w.due, w.silentAt())
}

// silentAt returns when the stream has failed if nothing arrives.
func (w *watcher) silentAt() time.Duration {
	return w.stream.heard + w.alive() + w.config.RequestTimeout/4*3
}

// alive returns the longest time between two cursors.
func (w *watcher) alive() time.Duration { return max(aliveMin, min(w.config.Poll, aliveMax)) }

func (w *watcher) wake(ctx context.Context) {
	now := w.clock.now()
	switch {
	case now < w.next(): // an old alarm
	case w.stream != nil && !w.stream.synced:
		w.failed(errNotSynced)
	case w.stream == nil:
		w.open(ctx, "")
	case now >= w.due:
		w.open(ctx, w.stream.node)
	default:
		w.failed(errSilent)
	}
}

// take handles an event.
func (w *watcher) take(one event) error {
	s := w.stream
	s.heard = w.clock.now()
	s.retry = one.retry
	switch one.name {
	case "service", "change":
		w.caller.count(func(s *Stats) { s.Changes++ })
	case "synced":
		w.synced(string(objectOf(one.data)["isolated"]) == "true")
	}
	lists, err := w.changes.apply(one)
	if err != nil || one.id == "" {
		return err
	}
	if s.cursors++; !s.synced {
		return nil
	}
	if s.isolated {
		w.caller.succeeded(s.node, true)
		if _, found := w.caller.nodes.peek(map[string]bool{s.node: true}, true); found {
			w.discover() // the stream stays until another node has responded, since all others may hang
		}
	}
	if s.proven = s.cursors > 1; s.proven {
		w.avoided = map[string]bool{}
	}
	w.trusted = s.proven
	s.tell(lists, w.changes.lists)
	return nil
}

// synced notes that the node has sent everything. Nodes send this event again when they become isolated.
func (w *watcher) synced(isolated bool) {
	s := w.stream
	if !s.synced {
		w.caller.count(func(s *Stats) { s.Streams++; s.Watching = true })
	}
	s.synced, s.isolated = true, isolated
	w.caller.succeeded(s.node, isolated)
	w.caller.endOutage("GET", s.node)
}

// open replaces the stream by a new one. If no node is given, it selects the node.
func (w *watcher) open(ctx context.Context, node string) {
	w.close()
	if node == "" {
		node, _ = w.caller.nodes.peek(w.avoided, false)
	}
	if node == "" {
		node, _ = w.caller.nodes.peek(nil, false)
	}
	if node == "" { // every node sent Retry-After
		w.due = w.clock.now() + w.pause(false, 0, false)
		return
	}
	services := w.finders()
	path := w.changes.restart(services, w.alive())
	w.caller.count(func(s *Stats) { s.Requests++ })
	w.stream = openStream(ctx, w.caller.transport(), node, path, w.changes.cursor)
	w.stream.finders, w.stream.sent, w.stream.heard = services, w.clock.now(), w.clock.now()
	w.stream.trusted, w.due = w.trusted, notDue
}

func (w *watcher) close() {
	if w.stream == nil {
		return
	}
	w.stream.close()
	w.stream = nil
	w.caller.count(func(s *Stats) { s.Watching = false })
}

// failed closes the stream, and decides when to open the next one.
func (w *watcher) failed(err error) {
	s := w.stream
	w.close()
	if s.retry == 0 {
		w.avoided[s.node] = true
	}
	_, untried := w.caller.nodes.peek(w.avoided, false)
	w.due = w.clock.now() + w.pause(s.proven, s.retry, untried)
	if s.retry > 0 { // the node is stopping
		return
	}
	if !errors.Is(err, errNotAStream) { // a node that is old, or has too many streams, can serve other requests
		_ = w.caller.failed(s.node, s.heard, "", err)
	}
}

// pause returns how long to wait after a stream. If its node has announced the end, retry is the time that the node wants.
// untried means that there is a node whose stream has not failed.
func (w *watcher) pause(proven bool, retry time.Duration, untried bool) time.Duration {
	if proven {
		w.failures = 0
	}
	if retry > 0 {
		return min(retry, w.config.QuarantineMax)
	}
	if w.failures++; w.failures == 1 || (w.failures == 2 && untried) {
		return w.rng.spread(spreadTime, 0, 1)
	}
	return w.rng.spread(doubled(w.config.Poll, w.failures-2, w.config.QuarantineMax), 0.5, 1)
}
