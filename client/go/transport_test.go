package muster

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

type roundTrip func(*http.Request) (*http.Response, error)

func (r roundTrip) RoundTrip(request *http.Request) (*http.Response, error) { return r(request) }

// endless returns bytes for ever.
type endless struct{}

func (endless) Read(into []byte) (int, error) { return len(into), nil }

// Goal: a response that is too large or incomplete counts as a failure of the node. Method: a node sends such
// responses.
func TestInvalidBodies(t *testing.T) {
	for name, body := range map[string]io.Reader{
		"endless": endless{}, "torn": io.MultiReader(strings.NewReader("{"), iotest.ErrReader(io.ErrUnexpectedEOF)),
	} {
		transport := roundTrip(func(*http.Request) (*http.Response, error) {
			return &http.Response{StatusCode: 200, Header: http.Header{}, Body: io.NopCloser(body)}, nil
		})
		if got, err := exchange(context.Background(), transport, "GET", nodeA, "", nil); err == nil {
			t.Errorf("%s: it is a response of %d bytes", name, len(got.body))
		}
	}
}

// Goal: the client waits for a silent node only until the time limit. Method: nodes never respond.
func TestASilentNodeIsAFailure(t *testing.T) {
	hang := roundTrip(func(request *http.Request) (*http.Response, error) {
		<-request.Context().Done()
		return nil, request.Context().Err()
	})
	client, _, _ := testClient(t, func(c *Config) { c.Transport, c.RequestTimeout = hang, time.Millisecond }, nil)
	_, err := client.caller.ask(context.Background(), apiRequest{method: "GET", path: "/x"})
	equal(t, "unavailable", errors.Is(err, ErrUnavailable), true)
	equal(t, "failures of two nodes", client.Stats().Failures, 2)
	equal(t, "in quarantine", len(client.Nodes().Quarantined), 2)
}

// Goal: a dead address leaves time for the next one. Method: a name has three addresses, and only the last one accepts
// connections. The test compares their time limits.
func TestEachAddressOfANameGetsItsTime(t *testing.T) {
	name := []net.IPAddr{{IP: net.IPv4(10, 0, 0, 1)}, {IP: net.IPv6loopback, Zone: "lo"}, {IP: net.IPv4(10, 0, 0, 3)}}
	var tried []string
	began, bounds := time.Now(), []time.Duration{}
	d := &dialer{
		timeout: time.Hour,
		lookup:  func(context.Context, string, time.Duration) ([]net.IPAddr, error) { return name, nil },
		dial: func(ctx context.Context, _, address string) (net.Conn, error) {
			deadline, _ := ctx.Deadline()
			tried, bounds = append(tried, address), append(bounds, deadline.Sub(began).Round(10*time.Minute))
			if address == "10.0.0.3:80" {
				return nil, nil
			}
			return nil, errors.New("no response")
		},
	}
	_, err := d.connect(context.Background(), "tcp", "name:80")
	equal(t, "connected", err, nil)
	equal(t, "tried", tried, []string{"10.0.0.1:80", "[::1%lo]:80", "10.0.0.3:80"})
	equal(t, "until", bounds, []time.Duration{20 * time.Minute, 30 * time.Minute, time.Hour})
	name = nil
	_, err = d.connect(context.Background(), "tcp", "name:80")
	equal(t, "no address", err, "name has no address")
}

// Goal: a slow name service does not keep the client from its nodes. Method: each result arrives after its caller has
// given up.
func TestALateLookupServesTheNextCaller(t *testing.T) {
	results := make(chan error)
	r := &resolver{resolve: func(context.Context, string) ([]net.IPAddr, error) {
		if err := <-results; err != nil {
			return nil, err
		}
		return []net.IPAddr{{IP: net.IPv4(10, 0, 0, 1)}}, nil
	}}
	var counts []int
	for _, result := range []error{nil, &net.DNSError{IsTimeout: true}, &net.DNSError{IsNotFound: true}, nil} {
		found, _ := r.addresses(context.Background(), "name", time.Millisecond)
		counts = append(counts, len(found))
		results <- result
		<-r.newest["name"].ended.Done()
	}
	equal(t, "addresses", counts, []int{0, 1, 1, 0})
}

// Goal: requests have the right headers and use no proxy. Method: checks the headers of a write, and the settings of
// the transport.
func TestHeaders(t *testing.T) {
	transport := roundTrip(func(request *http.Request) (*http.Response, error) {
		equal(t, "type", request.Header.Get("Content-Type"), "application/json")
		equal(t, "accept", request.Header.Get("Accept"), "application/json")
		equal(t, "path", request.URL.EscapedPath(), "/v1/services/s/instances/o%2F1%20x")
		return &http.Response{StatusCode: 204, Header: http.Header{}, Body: http.NoBody}, nil
	})
	if _, err := exchange(context.Background(), transport, "PUT", nodeA+"/v1/services/s/instances/"+escaped("o/1 x"), "", []byte("{}")); err != nil {
		t.Error(err)
	}
	equal(t, "no proxy", newTransport(time.Second).Proxy == nil, true)
}

// Goal: the text of a node cannot forge a line in a log. Method: a node sends a problem document whose text has line
// breaks.
func TestTextOfANodeFitsOnALine(t *testing.T) {
	got, err := classify(nodeA, &response{400, http.Header{}, []byte(`{"type": "urn:muster:problem:x\ny", "detail": "a\n\u0007b` + strings.Repeat("ä", 1000) + `"}`)}, false)
	if err != nil {
		t.Fatal(err)
	}
	text := got.refusal(nil).Error()
	if strings.ContainsAny(text, "\n\a") || len(text) > detailMax+50 || !strings.HasPrefix(text, "400 x y: a  bä") {
		t.Errorf("the error is %.40q, of %d bytes", text, len(text))
	}
}
