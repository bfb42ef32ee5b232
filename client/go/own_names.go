package muster

import (
	"net/http"
	"slices"
	"strings"
	"sync"
)

const (
	ownNamesMax      = 8
	ownNamesBytesMax = 1024
)

// ownNames are the services that the program is, for the header Muster-Caller. client/CONTRACT.md has the rules. Safe
// for concurrent use.
type ownNames struct {
	given string // replaces the names of registrations

	mu         sync.Mutex
	registered []string // escaped
}

// add reports whether the header has changed.
func (o *ownNames) add(service string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	name := escaped(service)
	if o.given != "" || len(o.registered) == ownNamesMax || slices.Contains(o.registered, name) ||
		len(strings.Join(o.registered, ","))+1+len(name) > ownNamesBytesMax {
		return false
	}
	o.registered = append(o.registered, name)
	return true
}

func (o *ownNames) header() string {
	if o.given != "" {
		return escaped(o.given)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return strings.Join(o.registered, ",")
}

// namingTransport adds the header to the reads that it sends.
type namingTransport struct {
	next  http.RoundTripper
	names *ownNames
}

func (t namingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Method != http.MethodGet {
		return t.next.RoundTrip(request)
	}
	if names := t.names.header(); names != "" {
		request = request.Clone(request.Context())
		request.Header.Set("Muster-Caller", names)
	}
	return t.next.RoundTrip(request)
}
