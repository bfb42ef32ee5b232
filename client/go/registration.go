package muster

import (
	"context"
	"encoding/json"
	"sync"
	"time"
)

// Registration describes an instance. Only Service and ID are required.
type Registration struct {
	Service string
	ID      string
	Port    int // 0 if it has none
	// SecurePort is the port for TLS, or 0 if it has none.
	SecurePort int
	// Address is an IP address. The default is the variable MUSTER_ADDRESS, else POD_IP, else the address of the network
	// interface that leads to the registry.
	Address  string
	Zone     string
	Metadata map[string]string
	// Status is the first status. Default: Starting, so that the instance gets no calls before Handle.Up.
	Status Status
	// LeaseInterval and LeaseDuration are whole seconds. If they are 0, the node chooses.
	LeaseInterval, LeaseDuration time.Duration
	// Fields are further fields of the API, such as "health_check_url".
	Fields map[string]any
}

// State is the state of a registration.
type State string

// The states of a registration. Refused is final. So is Cancelled, unless an operator has cancelled the
// registration, and restores it within an hour.
const (
	Registering State = "registering"
	Registered  State = "registered"
	Refused     State = "refused"  // a node refused the request as wrong: see the error
	Replaced    State = "replaced" // another process registered this id later; it returns when that one has gone
)

// Cancelled is the State of a registration that this client or someone else cancelled. It is also the Outcome of a call
// that the program no longer needs, so this constant has no type.
const Cancelled = "cancelled"

func (s State) final() bool { return s == Refused || s == Replaced || s == Cancelled }

// Info has the details of a registration at one moment.
type Info struct {
	Service      string // in lower case
	ID           string
	State        State
	Status       Status // the status that was set last
	Acknowledged Status // the last status that a node accepted, or empty
	Incarnation  int64  // 0 if not known yet
	Address      string // the address that the node recorded, or empty
	Renewals     int64  // acknowledged heartbeats
	Err          error  // the last error
}

// Handle is one instance that this program registered. Only one goroutine sends its requests, one after another.
type Handle struct {
	config *Config
	caller *caller
	clock  clock
	rng    *rng

	service, id, path string
	fields            map[string]any // the fields of the PUT; they never change
	given             string         // the address that the program gave, or empty
	wake              chan struct{}
	settled           chan struct{} // closed when a node has accepted the registration, or the registration has ended
	settledOnce       sync.Once
	ended             chan struct{} // closed when the goroutine ends

	// Used by the goroutine only.
	registrations   int           // that nodes have accepted
	cancelling      bool          // only the cancel may be sent now
	interval        time.Duration // between heartbeats
	renewal         time.Duration // how long a request may take at all nodes together, so that the lease holds
	nextHeartbeat   time.Duration // when the next one is due
	replacement     string        // what has become of the process that took the id, by the last response
	nextIncarnation int64         // the one with which to return, by the last response, or 0
	restoreUntil    time.Duration // until when an operator can undo the cancel
	freeSince       time.Duration // since when the nodes have said that nobody has the id, or `never`
	ports           []int64       // those that the node recorded, or 0
	openAt          string        // the address and port whose being open let it return, or empty

	requests     context.Context // the context of all requests except the cancel; it ends at latest()
	stopRequests context.CancelFunc

	mu           sync.Mutex // guards the fields below
	current      State
	waits        bool          // whether it is replaced or an operator has cancelled it, and it may return
	returning    bool          // whether it registers at this moment, since an operator has restored it
	done         chan struct{} // for Done
	isDone       bool          // whether that is closed
	wanted       Status
	acknowledged Status
	incarnation  int64
	address      string
	renewals     int64
	err          error
	failures     int  // failed requests in a row
	unconfirmed  bool // whether no node accepted the cancel in time

	giveUpAt      time.Duration // when to stop trying to cancel, or `never` if the instance stays
	drain         time.Duration // how long the instance is OUT_OF_SERVICE
	drainingSince time.Duration // when a node accepted that status, or `never` if none has
}

const intervalStandard = 30 * time.Second // used until a response sets the interval

func newHandle(c *Client, service string, given Registration, incarnation int64) (*Handle, error) {
	fields, err := given.document()
	if err != nil {
		return nil, err
	}
	requests, stop := context.WithCancel(c.alive)
	return &Handle{
		requests: requests, stopRequests: stop, config: &c.config, caller: c.caller, clock: c.clock, rng: c.rng, service: service, id: given.ID,
		path:   "/v1/services/" + escaped(service) + "/instances/" + escaped(given.ID),
		fields: fields, given: given.Address, wake: make(chan struct{}, 1), settled: make(chan struct{}), ended: make(chan struct{}),
		done:     make(chan struct{}),
		interval: intervalStandard, renewal: durationMax, current: Registering, wanted: given.Status, incarnation: incarnation, giveUpAt: never, drainingSince: never,
	}, nil
}

// document returns the fields of the PUT that do not change.
func (r *Registration) document() (map[string]any, error) {
	fields := copyOf(r.Fields)
	lease := map[string]int64{}
	for name, value := range map[string]time.Duration{"interval_s": r.LeaseInterval, "duration_s": r.LeaseDuration} {
		if value < 0 || value%time.Second != 0 {
			return nil, faultf(ErrInvalid, "the lease of %s has %s = %v; give whole seconds", r.ID, name, value)
		}
		if value > 0 {
			lease[name] = int64(value / time.Second)
		}
	}
	if len(lease) > 0 {
		fields["lease"] = lease
	}
	if r.Port != 0 {
		fields["port"] = r.Port
	}
	if r.SecurePort != 0 {
		fields["secure_port"] = r.SecurePort
	}
	if r.Zone != "" {
		fields["zone"] = r.Zone
	}
	if len(r.Metadata) > 0 {
		fields["metadata"] = copyOf(r.Metadata)
	}
	if _, err := json.Marshal(fields); err != nil {
		return nil, faultf(ErrInvalid, "the fields of %s cannot be written as JSON: %v", r.ID, err)
	}
	return fields, nil
}

// Info returns the details of the registration.
func (h *Handle) Info() Info {
	h.mu.Lock()
	defer h.mu.Unlock()
	return Info{h.service, h.id, h.state(), h.wanted, h.acknowledged, h.incarnation, h.address, h.renewals, h.err}
}

func (h *Handle) state() State {
	if h.giveUpAt != never {
		return Cancelled
	}
	return h.current
}

// over reports whether the registration has ended. h.mu is locked.
func (h *Handle) over() bool { return h.current.final() && !h.waits }

// State returns the state of the registration.
func (h *Handle) State() State { return h.Info().State }

// Err returns the last error, or nil if there was none. The error stays after a success, so check State first.
func (h *Handle) Err() error { return h.Info().Err }

// Done returns a channel that is closed when the registration has ended. A replaced one may return, so the channel
// stays open. An operator's cancel closes it; if the registration is then restored, Done returns a new channel.
func (h *Handle) Done() <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.done
}

// SetStatus sets the status of the instance. It returns at once; the client sends the status until a node accepts it.
// A registration that may return keeps the status for then; on one that has ended it has no effect.
func (h *Handle) SetStatus(status Status) error {
	if err := status.check(); err != nil {
		return err
	}
	h.mu.Lock()
	if h.giveUpAt == never && !h.over() {
		h.wanted = status
	}
	h.mu.Unlock()
	offer(h.wake, struct{}{})
	return nil
}

// Up sets the status UP: the instance is ready for calls.
func (h *Handle) Up() { _ = h.SetStatus(Up) }

// Cancel sets the status OUT_OF_SERVICE, continues the heartbeats for the drain time, and then cancels the
// registration. It returns when that is done. If the context ends first, Cancel returns its error, and the client
// continues in the background. State is Cancelled as soon as Cancel is called.
func (h *Handle) Cancel(ctx context.Context, drain time.Duration) error {
	h.leave(drain)
	select {
	case <-h.ended:
	case <-ctx.Done():
		return ctx.Err()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.unconfirmed {
		return nil
	}
	if !h.accepted() { // the goroutine has ended, so it does not change this field any more
		return faultf(ErrUnavailable, "no node had accepted the registration of %s of %s", h.id, h.service)
	}
	return faultf(ErrUnavailable, "no node accepted the cancel of %s of %s (%v); it is removed when its lease ends", h.id, h.service, h.err)
}
