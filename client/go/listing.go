package muster

import (
	"bytes"
	"encoding/json"
	"errors"
	"math"
	"net"
	"regexp"
	"strconv"
	"time"
	"unicode/utf8"
)

const (
	weightStandard = 100
	weightMax      = 10_000
	leaseStandard  = 90 * time.Second // the duration of a lease if the document has none
)

// Status is the status of an instance.
type Status string

// The statuses of the API.
const (
	Up           Status = "UP"
	Down         Status = "DOWN"
	Starting     Status = "STARTING"
	OutOfService Status = "OUT_OF_SERVICE"
	Unknown      Status = "UNKNOWN"
)

func (s Status) check() error {
	switch s {
	case Up, Down, Starting, OutOfService, Unknown:
		return nil
	}
	return faultf(ErrInvalid, "%.100q is not a status; use one of UP, DOWN, STARTING, OUT_OF_SERVICE, UNKNOWN", string(s))
}

// Endpoint is one instance of a service. Metadata is shared: do not change it.
type Endpoint struct {
	ID         string
	Status     Status
	Address    string // empty if it has none
	HostName   string // as it was registered; by default the address
	Port       int    // 0 if it has none
	SecurePort int    // 0 if it has none
	Zone       string
	Metadata   map[string]string
	Weight     int // 0 to 10000, from the metadata "weight"; default 100

	lease        time.Duration
	incarnation  int64
	registeredAt string
	document     json.RawMessage // all fields of the API
}

// HostPort returns the address for a call: "10.0.0.7:8080".
func (e *Endpoint) HostPort() string { return net.JoinHostPort(e.Address, strconv.Itoa(e.Port)) }

// SecureHostPort returns the address for a call with TLS.
func (e *Endpoint) SecureHostPort() string {
	return net.JoinHostPort(e.Address, strconv.Itoa(e.SecurePort))
}

// Document returns all fields of the API, as JSON.
func (e *Endpoint) Document() []byte { return append([]byte{}, e.document...) }

func (e *Endpoint) callable(secure bool) bool { return e.Status == Up && e.hasPort(secure) }

func (e *Endpoint) hasPort(secure bool) bool {
	if secure {
		return e.Address != "" && e.SecurePort != 0
	}
	return e.Address != "" && e.Port != 0
}

// Source is where a list comes from.
type Source string

// The sources of a list.
const (
	FromRegistry Source = "registry"
	FromDisk     Source = "disk"
	FromNowhere  Source = "none"
)

// Freshness is how current a list is.
type Freshness string

// The states of a list.
const (
	Fresh      Freshness = "fresh"       // a node sends its changes, or has confirmed it within three polls
	Stale      Freshness = "stale"       // confirmed longer ago
	CachedOnly Freshness = "cached_only" // from disk; no node has responded since the start
	Never      Freshness = "never"       // no list, and no node has responded
)

// List has the instances of a service. Its slices are shared: do not change them.
type List struct {
	Service   string // in lower case
	Endpoints []Endpoint
	Source    Source
	State     Freshness
	Age       time.Duration // time since a node last confirmed the list; negative if unknown
	// The sorted ids of listed instances that are missing from the last response for no known reason.
	Preserved []string
}

// weightOf returns the metadata "weight", limited to 0 to 10000. If it is absent or cannot be read, it returns 100.
func weightOf(metadata map[string]string) int {
	weight, _ := readWeight(metadata["weight"])
	return weight
}

var weightPattern = regexp.MustCompile(`^[-+]?(0+\.0+|[0-9]+)$`)

func readWeight(text string) (weight int, readable bool) {
	number, _ := strconv.ParseFloat(text, 64) // infinite if it is too large
	switch {
	case !weightPattern.MatchString(text):
		return weightStandard, text == ""
	case number < 0:
		return 1, true
	}
	return int(math.Min(number, weightMax)), true
}

var (
	errNoList     = errors.New("the response is not a list of instances; check that this is a muster node")
	errNoInstance = errors.New("an instance has no id or no status; check that this is a muster node")
)

// endpointsOf reads a list of instances. It returns the endpoints by id.
func endpointsOf(document []byte) (map[string]*Endpoint, error) {
	instances := arrayOf(objectOf(document)["instances"])
	if instances == nil {
		return nil, errNoList
	}
	endpoints := make(map[string]*Endpoint, len(instances))
	for _, one := range instances {
		endpoint, err := endpointOf(one)
		if err != nil {
			return nil, err
		}
		endpoints[endpoint.ID] = endpoint
	}
	return endpoints, nil
}

func endpointOf(document json.RawMessage) (*Endpoint, error) {
	fields := objectOf(document)
	id, status := textOf(fields["id"]), textOf(fields["status"])
	if id == "" || status == "" || !utf8.ValidString(id) {
		return nil, errNoInstance
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, document); err != nil {
		return nil, errNoInstance
	}
	metadata := map[string]string{}
	for name, value := range objectOf(fields["metadata"]) {
		if text := textOf(value); text != "" || value[0] == '"' {
			metadata[name] = text
		} else {
			metadata[name] = string(value)
		}
	}
	return &Endpoint{
		ID: id, Status: Status(status), Address: textOf(fields["address"]), Zone: textOf(fields["zone"]),
		Port: portOf(fields["port"]), SecurePort: portOf(fields["secure_port"]), Metadata: metadata, Weight: weightOf(metadata),
		HostName: textOf(fields["host_name"]), lease: leaseOf(fields["lease"]), document: compact.Bytes(),
		incarnation: numberOf(fields["incarnation"]), registeredAt: textOf(fields["registered_at"]),
	}, nil
}

func portOf(text json.RawMessage) int {
	if number := numberOf(text); number > 0 && number < 65536 {
		return int(number)
	}
	return 0
}

// seconds converts a number of seconds, up to durationMax.
func seconds(number int64) time.Duration {
	if number > int64(durationMax/time.Second) {
		return durationMax
	}
	return time.Duration(number) * time.Second
}

func leaseOf(text json.RawMessage) time.Duration {
	if number := numberOf(objectOf(text)["duration_s"]); number > 0 {
		return seconds(number)
	}
	return leaseStandard
}
