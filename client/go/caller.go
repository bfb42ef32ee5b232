package muster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	attemptsMax   = 3
	problemPrefix = "urn:muster:problem:"
	discoveryPath = "/v1/peers" // it tells nothing of an outage: a proxy may block it, and a starting node serves it
	detailMax     = 1000        // an error message repeats at most this many bytes of a node's text

	logPause   = time.Minute // the log gets one denied request and one failure of TLS in this time
	outagesMax = 3           // and so many outages
)

// errDenied means that one node responded with 401 or 403.
var errDenied = errors.New("denied access")

// apiResponse is a response of a muster node.
type apiResponse struct {
	node   string
	status int
	etag   string
	body   []byte
	kind   string // the type of the problem document without its prefix; empty if the body is not such a document
	detail string
	field  string

	isolated  bool                 // the node reaches less than half of its peers
	endpoints map[string]*Endpoint // the parsed list, if the request was for one
}

// apiRequest is a request to the cluster.
type apiRequest struct {
	method, path string
	body         []byte
	tag          string
	kinds        []string                 // problems of these kinds are returned as a response, not as an error
	check        func(*apiResponse) error // checks a successful response; after an error, the next node is asked
	only         string                   // the only node to ask
	until        func() time.Duration     // returns the deadline; nil if there is none
	giveUp       func() bool              // called before each further attempt; if it returns true, the request ends
	quiet        bool                     // whether the log says nothing about its failure
}

// Stats counts events since the start of the client.
type Stats struct {
	Requests, Failures, NotModified, Polls, Renewals, Registrations int64
	CacheWrites, CacheErrors, CacheIgnored                          int64
	Streams                                                         int64 // streams that a node has opened
	Changes                                                         int64 // lists and changes that streams have sent
	LastError, LastCacheError                                       string
	Watching                                                        bool // whether a stream works
}

// caller sends a request to one node after another, until one responds. Safe for concurrent use.
type caller struct {
	config *Config
	nodes  *nodeSet
	clock  clock
	names  *ownNames

	responded     chan struct{} // closed after the first response
	respondedOnce sync.Once
	oldestList    func() time.Duration // negative if there is none
	mu            sync.Mutex           // guards the fields below
	stats         Stats
	logDenialAt   time.Duration
	logTLSAt      time.Duration
	responses     int64
	failing       []string        // the methods that have failed in this outage
	inOutage      bool            // whether the log says that no node responds
	outages       []time.Duration // when the last ones were logged
}

func newCaller(config *Config, nodes *nodeSet, clock clock) *caller {
	return &caller{config: config, nodes: nodes, clock: clock, names: &ownNames{given: config.CallerName},
		responded: make(chan struct{}), oldestList: func() time.Duration { return never }}
}

func (c *caller) transport() http.RoundTripper { return namingTransport{c.config.Transport, c.names} }

func (c *caller) count(what func(*Stats)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	what(&c.stats)
}

// ask returns the first success, or a problem whose kind is in q.kinds. For any other problem it returns a
// RefusedError, and ErrUnavailable if no node responded. If the context ends first, it returns the error of the
// context.
func (c *caller) ask(ctx context.Context, q apiRequest) (*apiResponse, error) {
	tried := map[string]bool{}
	reason := "there was no time left, or every node sent Retry-After"
	var isolated *apiResponse // the first response of an isolated node; used only if no other node responds
	var lastDenial error
	c.mu.Lock()
	responses := c.responses
	c.mu.Unlock()
	for attempt := 1; attempt <= attemptsMax; attempt++ {
		bound := c.bound(q, tried, attempt)
		if bound <= 0 || (attempt > 1 && q.giveUp != nil && q.giveUp()) {
			break
		}
		node, found := q.only, !tried[q.only] && !c.nodes.mustWait(q.only)
		if q.only == "" {
			node, found = c.nodes.next(tried, attempt == attemptsMax, isolated != nil)
		}
		if !found {
			break
		}
		tried[node] = true
		got, err := c.askOne(ctx, node, q, bound)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case errors.Is(err, errDenied):
			lastDenial = err
		case err != nil:
			reason = err.Error()
		case !got.isolated:
			return got, got.refusal(q.kinds)
		case isolated == nil:
			isolated = got
		}
	}
	if isolated != nil {
		return isolated, isolated.refusal(q.kinds)
	}
	if lastDenial != nil {
		return nil, faultf(ErrUnavailable, "%v", lastDenial)
	}
	known := c.nodes.show().Order
	if len(known) > attemptsMax {
		known = known[:attemptsMax]
	}
	err := faultf(ErrUnavailable, "no node responded to %s %s (%s); check that one of %s runs and can be reached",
		q.method, q.path, reason, strings.Join(known, ", "))
	needed := q.only == "" && q.path != discoveryPath && !q.quiet
	if len(tried) > 0 && needed && (q.giveUp == nil || !q.giveUp()) {
		c.beginOutage(q.method, err, responses)
	}
	return nil, err
}

// beginOutage logs that no node responds, unless one has since the failed request began.
func (c *caller) beginOutage(method string, err error, responsesBefore int64) {
	c.mu.Lock()
	now := c.clock.now()
	if len(c.outages) == outagesMax && now >= c.outages[0]+logPause {
		c.outages = c.outages[1:]
	}
	if !slices.Contains(c.failing, method) {
		c.failing = append(c.failing, method)
	}
	begins := !c.inOutage && c.responses == responsesBefore && len(c.outages) < outagesMax
	if begins {
		c.inOutage, c.outages = true, append(c.outages, now)
	}
	c.mu.Unlock()
	if begins {
		c.config.Logf("muster: %v. The client continues to try%s", err, c.ageOfLists())
	}
}

func (c *caller) endOutage(method, node string) {
	c.mu.Lock()
	ends, outages := false, c.outages
	if slices.Contains(c.failing, method) {
		ends, c.inOutage, c.failing = c.inOutage, false, nil
	}
	c.responses++
	c.mu.Unlock()
	if ends {
		length := c.clock.now() - outages[len(outages)-1]
		c.config.Logf("muster: %s responds, after %d s without a response of any node%s", node, length/time.Second, c.ageOfLists())
	}
}

func (c *caller) ageOfLists() string {
	if age := c.oldestList(); age >= 0 {
		return fmt.Sprintf("; the oldest list is %d s old", age/time.Second)
	}
	return ""
}

// bound returns the time limit of an attempt: RequestTimeout, or less if the request has a deadline. The time until the
// deadline is shared equally between this attempt and those that may follow.
func (c *caller) bound(q apiRequest, tried map[string]bool, attempt int) time.Duration {
	if q.until == nil {
		return c.config.RequestTimeout
	}
	attempts := 1
	if q.only == "" {
		attempts = c.nodes.others(tried)
	}
	if left := attemptsMax + 1 - attempt; attempts > left {
		attempts = left
	}
	if attempts < 1 {
		return 0
	}
	return min(c.config.RequestTimeout, (q.until()-c.clock.now())/time.Duration(attempts))
}

// askOne sends the request to one node. An error means that the node failed or denied access, or that the context
// ended.
func (c *caller) askOne(ctx context.Context, node string, q apiRequest, bound time.Duration) (*apiResponse, error) {
	sent := c.clock.now()
	bounded, cancel := context.WithTimeout(ctx, bound)
	defer cancel()
	c.count(func(s *Stats) { s.Requests++ })
	var got *apiResponse
	retryAfter := ""
	raw, err := exchange(bounded, c.transport(), q.method, node+q.path, q.tag, q.body)
	if err == nil {
		if raw.status == http.StatusTooManyRequests || raw.status == http.StatusServiceUnavailable {
			retryAfter = raw.header.Get("Retry-After")
		}
		got, err = classify(node, raw, q.tag != "")
	}
	if err == nil && q.check != nil && got.status < 400 {
		err = q.check(got)
	}
	if ctx.Err() != nil {
		c.nodes.unknown(node)
		return nil, ctx.Err() // the program stopped the request, so the node did not fail
	}
	if errors.Is(err, errDenied) {
		return nil, c.denied(q, c.failed(node, sent, "", err))
	}
	if err != nil {
		return nil, c.failed(node, sent, retryAfter, err)
	}
	c.succeeded(node, got.isolated)
	if q.path != discoveryPath {
		c.endOutage(q.method, node)
	}
	if got.status == http.StatusForbidden && got.refusal(q.kinds) != nil { // no quarantine: the token may allow other requests
		return nil, c.denied(q, fmt.Errorf("%s: %w", node, got.denial()))
	}
	return got, nil
}

// denied records and logs that a node has denied access. It returns the error as an errDenied.
func (c *caller) denied(q apiRequest, err error) error {
	c.count(func(s *Stats) { s.LastError = err.Error() })
	if !q.quiet {
		c.warn(&c.logDenialAt, err.Error())
	}
	return faultf(errDenied, "%v", err)
}

// warn logs a problem if the time for its kind has come, and sets the next time.
func (c *caller) warn(at *time.Duration, problem string) {
	c.mu.Lock()
	logs := c.clock.now() >= *at
	if logs {
		*at = c.clock.now() + logPause
	}
	c.mu.Unlock()
	if logs {
		c.config.Logf("muster: %s. The client continues to try", problem)
	}
}

// failed puts the node into quarantine. It returns the error with the URL of the node.
func (c *caller) failed(node string, sent time.Duration, retryAfter string, err error) error {
	c.warnIfTLSFailed(node, err)
	err = fmt.Errorf("%s: %s", node, cut(err.Error()))
	c.count(func(s *Stats) { s.Failures++; s.LastError = err.Error() })
	c.nodes.failed(node, sent, retryAfter)
	return err
}

func (c *caller) succeeded(node string, isolated bool) {
	c.nodes.succeeded(node)
	if isolated { // it works, but the client avoids it for the shortest quarantine
		c.nodes.failed(node, c.clock.now(), "")
	}
	c.respondedOnce.Do(func() { close(c.responded) })
}

// classify returns the response, or an error if it counts as a failure of the node.
func classify(node string, raw *response, tagged bool) (*apiResponse, error) {
	status := raw.status
	got := &apiResponse{
		node: node, status: status, etag: cleanTag(raw.header.Get("Etag")), body: raw.body,
		isolated: raw.header.Get("Muster-Isolated") == "true",
	}
	if status < 400 {
		switch {
		case status == http.StatusNotModified && tagged:
			return got, nil
		case status < 200 || status >= 300:
			return nil, fmt.Errorf("responded with %d; check that this is the URL of a muster node", status)
		case len(raw.body) > 0 && (!utf8.Valid(raw.body) || !json.Valid(raw.body)):
			return nil, fmt.Errorf("the response is not JSON; check that this is a muster node")
		}
		return got, nil
	}
	fields := objectOf(raw.body)
	if kind := textOf(fields["type"]); strings.HasPrefix(kind, problemPrefix) {
		got.kind = cut(strings.TrimPrefix(kind, problemPrefix))
	}
	got.detail, got.field = cut(textOf(fields["detail"])), cut(textOf(fields["field"]))
	if status == http.StatusUnauthorized || status == http.StatusForbidden && got.kind != "forbidden" {
		return nil, got.denial()
	}
	fromProxy := got.kind == "" &&
		(status == http.StatusNotFound || status == http.StatusConflict || status == http.StatusGone)
	// This library adds the query parameters, not its user. A node that does not know one of them is older than this
	// client, so another node may know it.
	older := status == http.StatusBadRequest && got.kind == "invalid-parameter"
	if status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= 500 || fromProxy || older {
		return nil, fmt.Errorf("responded with %s", strings.TrimSpace(fmt.Sprint(status, " ", got.detail)))
	}
	return got, nil
}

// denial returns the error for a 401 or 403.
func (a *apiResponse) denial() error {
	return fmt.Errorf("%w (%s); check the client's token and its roles", errDenied, strings.TrimSpace(fmt.Sprint(a.status, " ", a.detail)))
}

// refusal returns the error for a problem whose kind is not in kinds.
func (a *apiResponse) refusal(kinds []string) error {
	if a.status < 400 || slices.Contains(kinds, a.kind) {
		return nil
	}
	detail := a.detail
	if detail == "" {
		detail = "the node gave no reason; see its log"
	}
	return &RefusedError{a.status, a.kind, detail, a.field}
}

// valueOf reads JSON of this type. It returns the zero value for anything else.
func valueOf[T any](text []byte) T {
	var value, none T
	if len(text) == 0 || json.Unmarshal(text, &value) != nil {
		return none
	}
	return value
}

// objectOf does not read into a struct, because encoding/json would then also accept names in the wrong case.
func objectOf(text []byte) map[string]json.RawMessage {
	return valueOf[map[string]json.RawMessage](text)
}
func arrayOf(text []byte) []json.RawMessage { return valueOf[[]json.RawMessage](text) }
func textOf(text []byte) string             { return valueOf[string](text) }
func numberOf(text []byte) int64            { return valueOf[int64](text) }

// cut makes a node's text fit for an error or a log: it shortens the text, and replaces control characters with blanks.
func cut(text string) string {
	if len(text) > detailMax {
		text = strings.ToValidUTF8(text[:detailMax], "")
	}
	return strings.Map(func(one rune) rune {
		if unicode.IsControl(one) {
			return ' '
		}
		return one
	}, text)
}

// cleanTag returns the ETag. It returns an empty text if the ETag is too long or has characters that a header may not
// have.
func cleanTag(tag string) string {
	if len(tag) > detailMax || !printable(tag) {
		return ""
	}
	return tag
}

func printable(text string) bool {
	return strings.IndexFunc(text, func(one rune) bool { return one < ' ' || one > '~' }) < 0
}
