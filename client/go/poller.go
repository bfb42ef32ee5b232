package muster

import (
	"context"
	"fmt"
	"net/http"
)

const eventsLimit = 1000

// poll asks for the list and updates the view. It reports whether a node responded.
func (f *finder) poll(ctx context.Context) bool {
	f.mu.Lock()
	tag, confirmed := f.view.tag, f.view.lastResponse
	f.mu.Unlock()
	q := apiRequest{method: http.MethodGet, path: f.path, tag: tag, kinds: []string{"unknown-service"}}
	q.check = func(got *apiResponse) (err error) { // it is not called for an unknown service, which has no endpoints
		if got.endpoints = confirmed; got.status != http.StatusNotModified {
			got.endpoints, err = endpointsOf(got.body)
		}
		got.body = nil // parsed
		return err
	}
	got, err := f.caller.ask(ctx, q)
	if err != nil {
		return false // the caller has counted the failure
	}
	f.caller.count(func(s *Stats) {
		s.Polls++
		if got.status == http.StatusNotModified {
			s.NotModified++
		}
	})
	f.mu.Lock()
	suspicious := !f.watched && f.view.suspicious(got.endpoints)
	f.mu.Unlock()
	var causes map[string]string
	if suspicious {
		causes = f.causes(ctx, got.node)
	}
	f.mu.Lock()
	if f.watched { // a stream has begun in the meantime, and its list is newer
		f.mu.Unlock()
		return true
	}
	f.view.forget(causes, got.endpoints)
	f.view.accept(got.endpoints, f.clock.now())
	if f.view.tag = ""; got.status < 400 {
		f.view.tag = got.etag
	}
	count, warned := len(f.view.preserved), f.view.warned
	f.view.warned = count > 0
	f.mu.Unlock()
	f.balancer.follow()
	if count > 0 && !warned {
		f.config.Logf("muster: preserving %d instances of %s: %s no longer lists them, and may have lost its data",
			count, f.view.service, got.node)
	}
	return true
}

// causes maps the instances in the node's newest events to the cause of their latest one.
func (f *finder) causes(ctx context.Context, node string) map[string]string {
	got, err := f.caller.ask(ctx, apiRequest{
		method: http.MethodGet, only: node,
		path: fmt.Sprintf("/v1/events?service=%s&limit=%d", escaped(f.view.service), eventsLimit),
	})
	if err != nil {
		return nil // the reason stays unknown
	}
	latest := map[string]string{}
	for _, one := range arrayOf(objectOf(got.body)["events"]) {
		event := objectOf(one)
		latest[textOf(event["id"])] = textOf(event["cause"])
	}
	return latest
}
