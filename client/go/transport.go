package muster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"
)

const (
	idleConnections  = 4                 // for each node; further connections are closed after their request
	idleTimeout      = 100 * time.Second // longer than a usual renewal interval, and shorter than the 120 s of a node
	headerBytesMax   = 64 << 10
	handshakeTimeout = 10 * time.Second // the time limit of the request is shorter
	addressesMax     = 4                // the client tries at most this many addresses of a host name
)

// dialer tries the addresses of a host name one after another. Each gets a share of the time, since one may belong to a
// dead machine.
type dialer struct {
	timeout time.Duration
	lookup  func(ctx context.Context, host string, limit time.Duration) ([]net.IPAddr, error)
	dial    func(ctx context.Context, network, address string) (net.Conn, error)
}

func (d *dialer) connect(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, d.timeout)
	defer cancel()
	end, _ := ctx.Deadline()
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	found, err := d.lookup(ctx, host, d.timeout)
	if err != nil {
		return nil, err
	}
	if len(found) > addressesMax {
		found = found[:addressesMax]
	}
	err = fmt.Errorf("%s has no address", host)
	for at, one := range found {
		part, done := context.WithTimeout(ctx, time.Until(end)/time.Duration(len(found)-at))
		var connection net.Conn
		connection, err = d.dial(part, network, net.JoinHostPort(one.String(), port))
		done()
		if err == nil {
			return connection, nil
		}
	}
	return nil, err
}

func newTransport(connectTimeout time.Duration) *http.Transport {
	dialer := &dialer{connectTimeout, systemResolver.addresses, (&net.Dialer{}).DialContext}
	return &http.Transport{
		DialContext:            dialer.connect,
		MaxIdleConnsPerHost:    idleConnections,
		IdleConnTimeout:        idleTimeout,
		MaxResponseHeaderBytes: headerBytesMax,
		DisableCompression:     true, // otherwise a small response could expand to a large one
	}
}

func closeIdle(transport http.RoundTripper) {
	(&http.Client{Transport: transport}).CloseIdleConnections()
}

// response is a response of a node, as it was received.
type response struct {
	status int
	header http.Header
	body   []byte
}

// exchange sends one request. The context limits its time, to the last byte of the response.
func exchange(ctx context.Context, transport http.RoundTripper, method, url, tag string, body []byte) (*response, error) {
	var content io.Reader
	if body != nil {
		content = bytes.NewReader(body)
	}
	request, err := http.NewRequestWithContext(ctx, method, url, content)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "application/json")
	// This header tells the transport to repeat the request if the node had closed a reused connection. The transport
	// does not send the header, since it is empty. The counts of a report must not arrive twice.
	if method != http.MethodPost {
		request.Header["Idempotency-Key"] = []string{}
	}
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	if tag != "" {
		request.Header.Set("If-None-Match", tag)
	}
	received, err := sendToNode(transport, request)
	if err != nil {
		return nil, fmt.Errorf("no response: %w", err)
	}
	defer received.Body.Close()
	read, err := io.ReadAll(io.LimitReader(received.Body, responseBytesMax+1))
	if err != nil {
		return nil, fmt.Errorf("the response is incomplete: %w", err)
	}
	if len(read) > responseBytesMax {
		return nil, fmt.Errorf("the response is larger than %d bytes", responseBytesMax)
	}
	return &response{received.StatusCode, received.Header, read}, nil
}

// sendToNode adds the headers of all requests. It repeats the request after a 408 on a reused connection: some servers
// send that when they close an idle one.
func sendToNode(transport http.RoundTripper, request *http.Request) (*http.Response, error) {
	request.Header.Set("Accept-Encoding", "identity") // without it, a server may use any coding
	request.Header.Set("User-Agent", "muster-go/"+Version)
	var reused atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) { reused.Store(got.Reused) }}
	for {
		sent := request.WithContext(httptrace.WithClientTrace(request.Context(), trace))
		if request.GetBody != nil {
			sent.Body, _ = request.GetBody() // it is in memory
		}
		received, err := transport.RoundTrip(sent)
		if err != nil || received.StatusCode != http.StatusRequestTimeout || !reused.Load() || !received.Close {
			return received, err
		}
		received.Body.Close()
	}
}
