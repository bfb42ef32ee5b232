package muster

import (
	"context"
	"fmt"
	"net/http"
)

const (
	eventsLimit = 1000 // the maximum number of events on a page
	pagesMax    = 20
)

// poll asks for the list and updates the view. It reports whether a node responded.
func (f *finder) poll(ctx context.Context) bool {
	got, err := f.ask(ctx, apiRequest{tag: f.view.tag})
	if err == nil {
		f.caller.count(func(s *Stats) {
			s.Polls++
			if got.status == http.StatusNotModified {
				s.NotModified++
			}
		})
	}
	if f.follow() {
		return true // a stream has begun in the meantime, and its list is newer
	}
	if err != nil {
		return false // the caller has counted the failure
	}
	endpoints, preserve := f.resolve(ctx, got)
	f.mu.Lock()
	before := f.view.preserved()
	f.view.accept(endpoints, preserve, f.clock.now())
	after := f.view.preserved()
	f.mu.Unlock()
	if after > before {
		f.config.Logf("muster: preserving %d instances of %s: %s no longer lists them, and no node knows why",
			after, f.view.service, got.node)
	}
	return true
}

// resolve returns the endpoints for the new list. They come from this response, or from another node that has a better
// list. If preserve is true, the list also keeps the instances that the response lacks.
func (f *finder) resolve(ctx context.Context, got *apiResponse) (endpoints map[string]*Endpoint, preserve bool) {
	asked := f.clock.now()
	f.setTag(got)
	if !f.view.suspicious(got.endpoints) {
		return got.endpoints, false
	}
	f.forgetRemoved(ctx, got)
	if !f.view.suspicious(got.endpoints) {
		return got.endpoints, false
	}
	other, err := f.ask(ctx, apiRequest{without: got.node, attempts: 1})
	if err != nil || other.isolated {
		return got.endpoints, true
	}
	if f.view.suspicious(other.endpoints) {
		f.forgetRemoved(ctx, other)
		if !f.view.suspicious(got.endpoints) {
			return got.endpoints, false
		}
		if f.view.suspicious(other.endpoints) {
			return got.endpoints, true
		}
	}
	f.config.Logf("muster: sending no requests to %s for a while: it lacks instances of %s that %s has",
		got.node, f.view.service, other.node)
	f.caller.nodes.failed(got.node, asked, "")
	f.setTag(other)
	return other.endpoints, false
}

func (f *finder) setTag(got *apiResponse) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.view.tag = ""
	if got.status < 400 {
		f.view.tag = got.etag
	}
}

// forgetRemoved asks the node for events, and drops the lost instances that were removed on purpose.
func (f *finder) forgetRemoved(ctx context.Context, got *apiResponse) {
	gone := removed(f.causesOf(ctx, got.node, f.view.lost(got.endpoints)))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.view.forget(gone)
}

// causesOf returns the cause of the latest event of each lost instance. It reads all events if the newest page is not
// enough.
func (f *finder) causesOf(ctx context.Context, node string, lost map[string]*Endpoint) map[string]string {
	newest := map[string]string{}
	count, _ := f.events(ctx, node, "", lost, newest)
	if count < eventsLimit || len(newest) == len(lost) {
		return newest
	}
	all, after := map[string]string{}, int64(0)
	for page := 0; page < pagesMax; page++ {
		count, next := f.events(ctx, node, fmt.Sprint("&after=", after), lost, all)
		if count < 0 {
			break
		}
		if count < eventsLimit {
			return all
		}
		after = next
	}
	return newest // not all pages could be read, so `all` lacks the latest events
}

// events reads one page of events, and records the latest cause of each instance in latest. It returns the number of
// events, or -1 if the node did not respond.
func (f *finder) events(ctx context.Context, node, after string, of map[string]*Endpoint, latest map[string]string) (count int, next int64) {
	got, err := f.caller.ask(ctx, apiRequest{
		method: http.MethodGet, only: node,
		path: fmt.Sprintf("/v1/events?service=%s&limit=%d%s", escaped(f.view.service), eventsLimit, after),
	})
	if err != nil {
		return -1, 0
	}
	return causes(got.body, of, latest)
}

func (f *finder) ask(ctx context.Context, q apiRequest) (*apiResponse, error) {
	q.method, q.path, q.kinds = http.MethodGet, f.path, []string{"unknown-service"}
	q.check = func(got *apiResponse) (err error) {
		if got.status != http.StatusNotModified {
			got.endpoints, err = endpointsOf(got.body)
		}
		got.body = nil // parsed
		return err
	}
	got, err := f.caller.ask(ctx, q)
	if err != nil {
		return nil, err
	}
	switch {
	case got.status == http.StatusNotModified:
		got.endpoints = f.view.lastResponse
	case got.status >= 400:
		got.endpoints = map[string]*Endpoint{}
	}
	return got, nil
}
