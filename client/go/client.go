package muster

import (
	"context"
	"sync"
	"time"
)

// Client is a client of one cluster. Create one, use it for all services, and close it at the end. Safe for concurrent
// use.
type Client struct {
	config    Config
	clock     clock
	rng       *rng
	files     *cache
	nodes     *nodeSet
	caller    *caller
	discovery *discovery
	reporter  *reporter
	watcher   *watcher // nil if the client only polls

	tasks    sync.WaitGroup
	alive    context.Context // ends with the client
	end      context.CancelFunc
	stopped  context.Context // ends with polling
	stopFind context.CancelFunc

	mu          sync.Mutex // guards the fields below
	started     bool
	closed      bool  // for registrations; services can be found until Close has ended
	incarnation int64 // the last one that was used
	handles     map[key]*Handle
	finders     map[string]*finder
	undoSIGTERM []func() // one for each call of CloseOnSIGTERM
}

type key struct{ service, id string }

// New creates a client. It sends nothing before the first Register or Find.
func New(config Config) (*Client, error) {
	return newClient(config, systemClock{time.Now()}, newRNG())
}

func newClient(config Config, clock clock, rng *rng) (*Client, error) {
	config, err := config.complete()
	if err != nil {
		return nil, err
	}
	c := &Client{config: config, clock: clock, rng: rng, handles: map[key]*Handle{}, finders: map[string]*finder{}}
	c.files = &cache{cachePlace: config.place, nodes: config.Nodes, logf: config.Logf}
	c.nodes = newNodeSet(&c.config, clock, rng)
	c.caller = newCaller(&c.config, c.nodes, clock)
	c.caller.oldestList = c.oldestList
	c.discovery = &discovery{config: &c.config, caller: c.caller, files: c.files, clock: clock, rng: rng, wanted: make(chan struct{}, 1)}
	c.reporter = newReporter(c)
	if !config.NoWatch {
		c.watcher = newWatcher(c)
		c.discovery.responded = c.watcher.responded
	}
	c.discovery.open()
	c.alive, c.end = context.WithCancel(context.Background())
	c.stopped, c.stopFind = context.WithCancel(c.alive)
	return c, nil
}

// background runs a task until its context ends. c.mu is locked, and the client has not stopped.
func (c *Client) background(ctx context.Context, run func(context.Context)) {
	if !c.started {
		c.started = true
		c.background(c.stopped, c.discovery.run)
		if c.watcher != nil {
			c.background(c.stopped, c.watcher.run)
		}
	}
	c.tasks.Add(1)
	go func() {
		defer c.tasks.Done()
		run(ctx)
	}()
}

// startUnlessStopped runs a task until the client stops to find services.
func (c *Client) startUnlessStopped(run func(context.Context)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped.Err() == nil {
		c.background(c.stopped, run)
	}
}

// Register registers an instance and renews its lease until it is cancelled. It waits for a response until ReadyTimeout
// is over or the context ends. If no node has responded by then, the error is nil, the handle's State is Registering,
// and the client continues to try. If a node refuses the request because it is invalid, Register returns a RefusedError
// and the handle.
func (c *Client) Register(ctx context.Context, registration Registration) (*Handle, error) {
	service, err := serviceKey(registration.Service)
	if err != nil {
		return nil, err
	}
	if err := checkInstance(registration.ID); err != nil {
		return nil, err
	}
	if registration.Status == "" {
		registration.Status = Starting
	}
	if err := registration.Status.check(); err != nil {
		return nil, err
	}
	handle, err := c.newHandleOf(service, registration)
	if err != nil {
		return nil, err
	}
	sleep(ctx, c.clock, c.config.ReadyTimeout, handle.settled)
	if info := handle.Info(); info.State.final() {
		return handle, info.Err
	}
	return handle, nil
}

func (c *Client) newHandleOf(service string, registration Registration) (*Handle, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, faultf(ErrClosed, "this client is closed; create a new one to register %s", registration.ID)
	}
	of := key{service, registration.ID}
	before := c.handles[of]
	if before != nil && !before.State().final() {
		return nil, faultf(ErrInvalid, "%s of %s is already registered by this client; cancel it first, or set its status",
			of.id, of.service)
	}
	if before == nil && len(c.handles) >= registrationsMax {
		for one, handle := range c.handles {
			handle.stopWaiting()
			if handle.State().final() {
				delete(c.handles, one)
			}
		}
	}
	if before == nil && len(c.handles) >= registrationsMax {
		return nil, faultf(ErrLimit, "a client keeps at most %d registrations; cancel some, or use a second client", registrationsMax)
	}
	incarnation := c.config.WallClock().UnixMilli()
	if incarnation <= c.incarnation {
		incarnation = c.incarnation + 1
	}
	handle, err := newHandle(c, service, registration, incarnation)
	if err != nil {
		return nil, err
	}
	if before != nil {
		before.stopWaiting()
	}
	c.incarnation = incarnation
	c.handles[of] = handle
	if c.caller.names.add(service) && c.watcher != nil && len(c.finders) > 0 {
		offer(c.watcher.added, struct{}{})
	}
	c.background(c.alive, handle.run)
	return handle, nil
}

// Handle returns the last registration of this instance by this client, or an error if there is none.
func (c *Client) Handle(service, id string) (*Handle, error) {
	name, err := serviceKey(service)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if handle := c.handles[key{name, id}]; handle != nil {
		return handle, nil
	}
	return nil, faultf(ErrInvalid, "%.600q of %s is not registered by this client; register it first", id, name)
}

// Service returns a service, to find its instances and to pick one. Find and Pick return an error if the name is wrong.
func (c *Client) Service(name string) *Service { return &Service{c, name} }

// finder returns the finder of a service. With begin it creates one if needed.
func (c *Client) finder(name string, begin bool) (*finder, error) {
	service, err := serviceKey(name)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if found := c.finders[service]; found != nil {
		found.asked = c.clock.now()
		return found, nil
	}
	switch {
	case !begin:
		return nil, faultf(ErrInvalid, "this client does not know the service %s; call Find first", service)
	case c.stopped.Err() != nil:
		return nil, faultf(ErrClosed, "this client is closed; create a new one to find %s", service)
	case len(c.finders) >= servicesMax && !c.makeRoom():
		return nil, faultf(ErrLimit, "a client finds at most %d services; use a second client", servicesMax)
	}
	made := newFinder(c, service)
	c.finders[service] = made
	ctx, leave := context.WithCancel(c.stopped)
	made.asked, made.leave = c.clock.now(), leave
	c.background(ctx, made.run)
	if c.watcher != nil {
		offer(c.watcher.added, struct{}{})
	}
	return made, nil
}

func (c *Client) allFinders() map[string]*finder {
	c.mu.Lock()
	defer c.mu.Unlock()
	return copyOf(c.finders)
}

// oldestList returns the greatest age of a list. It is negative if none is known.
func (c *Client) oldestList() time.Duration {
	age := time.Duration(never)
	for _, one := range c.allFinders() {
		age = max(age, one.list().Age)
	}
	return age
}

// makeRoom drops the unused service that was used least recently. It returns false if all services are in use. c.mu is
// locked.
func (c *Client) makeRoom() bool {
	var oldest *finder
	for _, one := range c.finders {
		if (oldest == nil || one.asked < oldest.asked) && one.spare() {
			oldest = one
		}
	}
	if oldest == nil {
		return false
	}
	oldest.leave()
	delete(c.finders, oldest.view.service)
	return true
}

// Nodes returns the known nodes, and which one gets the next request.
func (c *Client) Nodes() Nodes { return c.nodes.show() }

// Address returns the address that the client registers for an instance without Registration.Address.
func (c *Client) Address(ctx context.Context) Address {
	return chooseAddress(ctx, "", c.nodes.home(), c.config.ConnectTimeout)
}

// CallConnectTimeout returns the setting of this name, for adapters that connect to instances.
func (c *Client) CallConnectTimeout() time.Duration { return c.config.CallConnectTimeout }

// Stats returns the counters.
func (c *Client) Stats() Stats {
	var stats Stats
	c.caller.count(func(kept *Stats) { stats = *kept })
	c.files.addTo(&stats)
	return stats
}

// Close drains and cancels all registrations at the same time, then stops the client. A second call is allowed. If the
// context ends first, Close sends nothing more and returns the error of the context. Close also undoes
// CloseOnSIGTERM(nil). A function that was passed to CloseOnSIGTERM still runs when the signal arrives.
func (c *Client) Close(ctx context.Context) error { return c.CloseAfter(ctx, c.config.Drain) }

// CloseAfter is Close with another drain time. With 0 it cancels all registrations at once.
func (c *Client) CloseAfter(ctx context.Context, drain time.Duration) error {
	failed := c.cancelAll(ctx, drain)
	c.mu.Lock() // no task begins after this
	c.stopFind()
	undoSIGTERM := c.undoSIGTERM
	c.undoSIGTERM = nil
	c.mu.Unlock()
	for _, undo := range undoSIGTERM {
		undo()
	}
	c.end()
	c.tasks.Wait()
	closeIdle(c.config.Transport)
	return failed
}

// cancelAll drains and cancels all registrations at the same time. The client goes on finding services.
func (c *Client) cancelAll(ctx context.Context, drain time.Duration) (failed error) {
	c.mu.Lock()
	c.closed = true
	handles := copyOf(c.handles)
	c.mu.Unlock()
	for _, handle := range handles {
		handle.leave(drain)
	}
	for _, handle := range handles {
		if err := handle.Cancel(ctx, drain); err != nil && failed == nil {
			failed = err
		}
	}
	return failed
}
