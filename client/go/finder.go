package muster

import (
	"context"
	"sync"
	"time"
)

const unusedAfter = 10 * time.Minute // a service that was not used for this time may be dropped for another one

// finder polls one service, on a goroutine of its own.
type finder struct {
	config *Config
	caller *caller
	files  *cache
	clock  clock
	rng    *rng

	balancer *balancer
	path     string
	began    time.Duration
	due      time.Duration // the time of the next poll
	failures int           // failed polls in a row, before the first response
	ready    chan struct{} // closed when a node has responded, or after a failed poll if there is a list from disk
	opening  sync.Once
	mu       sync.Mutex // guards the fields below
	view     *view
	polled   bool // whether the first poll has ended, with or without a response
	watched  bool // whether a stream sends all changes, so that no polls are needed

	woken chan struct{} // has a message if there is a new list to write

	// The lock of the client guards these two.
	asked time.Duration      // when the program last used the service
	leave context.CancelFunc // ends the polling
}

func newFinder(c *Client, service string) *finder {
	f := &finder{
		config: &c.config, caller: c.caller, files: c.files, clock: c.clock, rng: c.rng,
		path:  "/v1/services/" + escaped(service),
		began: c.clock.now(), ready: make(chan struct{}), woken: make(chan struct{}, 1), view: newView(service, c.config.Poll, c.config.Preserve),
	}
	f.balancer = newBalancer(&c.config, c.clock, c.rng, f.newest)
	f.balancer.observed.expect = c.reporter.expect
	f.due = f.began
	return f
}

// open reads the list from disk, once.
func (f *finder) open() {
	f.opening.Do(func() {
		// F.mu is not locked, as the disk may be slow.
		document := f.files.newest(cacheName(f.view.service), kindOfService)
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.view.source == FromNowhere { // if not, a stream has sent a list meanwhile
			f.view.read(document, f.files, f.clock.now(), f.config.WallClock(), f.config.names)
		}
	})
}

// spare reports whether the client may drop this service: it was not used for 10 minutes, or never had an instance. The
// caller holds the lock of the client.
func (f *finder) spare() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.view.subscribers) == 0 && (f.clock.now()-f.asked >= unusedAfter || (f.polled && !f.view.seen))
}

func (f *finder) list() *List {
	f.mu.Lock()
	defer f.mu.Unlock()
	list := f.view.list(f.clock.now())
	if f.watched {
		list.State = Fresh
	}
	return list
}

// newest is list for the balancer, which needs no age. It allocates nothing.
func (f *finder) newest() *List {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.view.ageless()
}

// wait waits for the first poll, within the time limits.
func (f *finder) wait(ctx context.Context, stopped <-chan struct{}) {
	f.open()
	select {
	case <-f.ready:
		return
	default:
	}
	most := f.config.ReadyTimeout
	if f.list().Source == FromDisk {
		most = min(most, f.config.ConnectTimeout)
	}
	alarm, stop := f.clock.alarm(max(f.began+most-f.clock.now(), 0))
	defer stop()
	select {
	case <-f.ready:
	case <-alarm:
	case <-ctx.Done():
	case <-stopped:
	}
}

// run polls until the context ends, and then writes the changes.
func (f *finder) run(ctx context.Context) {
	f.open()
	for ctx.Err() == nil {
		sleep(ctx, f.clock, f.step(ctx), f.woken)
	}
	f.write(true)
}

// step polls the service and writes its file, if these are due. It returns how long to wait before the next call.
func (f *finder) step(ctx context.Context) time.Duration {
	now := f.clock.now()
	due := f.due <= now
	if due {
		f.due = now + f.rng.spread(f.config.Poll, 0.8, 1.2)
	}
	if due && !f.isWatched() {
		responded := f.poll(ctx)
		f.mu.Lock()
		f.polled = true
		switch now = f.clock.now(); {
		case responded || f.view.source != FromNowhere:
			f.firstPollDone()
		case now < f.began+f.config.ReadyTimeout: // the program waits for the list
			f.due = now + f.rng.spread(doubled(f.config.Retry, f.failures, f.config.Poll), 0.5, 1)
			f.failures++
		}
		f.mu.Unlock()
	}
	next := f.due
	if written, due := f.write(false); due {
		next = min(next, written)
	}
	return max(next-f.clock.now(), 0)
}

// firstPollDone ends all waits for the first poll. f.mu is locked.
func (f *finder) firstPollDone() {
	select {
	case <-f.ready:
	default:
		close(f.ready)
	}
}

// write saves the list to disk if a write is due. At the end of the client, `last` is true, and write saves changes
// that are not due yet, too. It returns the time of the next write, or false if there is nothing to write.
func (f *finder) write(last bool) (time.Duration, bool) {
	now := f.clock.now()
	f.mu.Lock()
	at, due := f.view.writeDue()
	if !due || (at > now && !last) {
		f.mu.Unlock()
		return at, due
	}
	document := f.view.document(now, f.config.WallClock(), f.caller.nodes.show().Order)
	f.view.dirty = false
	f.mu.Unlock()
	written := f.files.write(cacheName(f.view.service), kindOfService, document)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.view.writeSchedule.tried(now, written)
	f.view.dirty = f.view.dirty || !written
	return f.view.writeDue()
}
