package muster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

const hostsMax = 256 // that are remembered

// resolver resolves host names within a time limit. A result that arrives late serves the next caller. Safe for
// concurrent use.
type resolver struct {
	resolve func(ctx context.Context, host string) ([]net.IPAddr, error)

	mu     sync.Mutex // guards newest, and the results in it
	newest map[string]*lookup
}

type lookup struct {
	began time.Time
	ended context.Context
	found []net.IPAddr // at first the result of the lookup before
	err   error
}

var systemResolver = &resolver{resolve: func(ctx context.Context, host string) ([]net.IPAddr, error) {
	return net.DefaultResolver.LookupIPAddr(ctx, host)
}}

// addresses returns the newest result, once the lookup has ended or has run for the limit. If there is an earlier
// result, it waits only half as long.
func (r *resolver) addresses(ctx context.Context, host string, limit time.Duration) ([]net.IPAddr, error) {
	if ip := net.ParseIP(host); ip != nil {
		return []net.IPAddr{{IP: ip}}, nil
	}
	r.mu.Lock()
	running := r.running(host)
	if len(running.found) > 0 {
		limit /= 2
	}
	r.mu.Unlock()
	ctx, cancel := context.WithDeadline(ctx, running.began.Add(limit))
	defer cancel()
	select {
	case <-running.ended.Done():
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(running.found) == 0 {
		return nil, running.err
	}
	return running.found, nil
}

// running begins a lookup unless one runs. r.mu is locked.
func (r *resolver) running(host string) *lookup {
	last := r.newest[host]
	if last != nil && last.ended.Err() == nil {
		return last
	}
	ended, end := context.WithCancel(context.Background())
	next := &lookup{began: time.Now(), ended: ended, err: fmt.Errorf("cannot resolve %s in time", host)}
	if last != nil {
		next.found = last.found
	}
	if r.newest == nil || len(r.newest) >= hostsMax {
		r.newest = map[string]*lookup{}
	}
	r.newest[host] = next
	go func() {
		defer end()
		found, err := r.resolve(context.Background(), host)
		r.mu.Lock()
		defer r.mu.Unlock()
		var failure *net.DNSError
		if next.err = err; !errors.As(err, &failure) || failure.IsNotFound { // else the name service has not responded
			next.found = found
		}
	}()
	return next
}
