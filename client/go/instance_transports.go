package muster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync"
	"sync/atomic"
	"time"
)

const transportsMax = 4096 // one more makes a random one close its idle connections

// instanceTransports has copies of the program's transport, without a proxy. With TLS there is one for each set of names,
// so that a connection is never used for a name that its certificate was not checked for. Safe for concurrent use.
type instanceTransports struct {
	base   http.RoundTripper
	config *Config

	mu     sync.Mutex                              // guards copies
	copies map[certificateNames]*instanceTransport // the one without names is for calls without TLS
}

// to returns the transport for a call. Only an *http.Transport can be copied; any other one is used as it is.
func (t *instanceTransports) to(service string, endpoint *Endpoint, secure bool) http.RoundTripper {
	base, standard := t.base.(*http.Transport)
	if !standard {
		return t.base
	}
	var names certificateNames
	if secure {
		names = namesOf(service, endpoint)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.copies[names] == nil {
		for other, one := range t.copies {
			if len(t.copies) < transportsMax {
				break
			}
			one.CloseIdleConnections()
			delete(t.copies, other)
		}
		t.copies[names] = copyTransport(base, names)
		limitConnecting(t.copies[names].Transport, t.config.CallConnectTimeout)
	}
	return t.copies[names]
}

// mayQueue reports whether a request may have to wait until another one has ended.
func (t *instanceTransports) mayQueue() bool {
	base, standard := t.base.(*http.Transport)
	return !standard || base.MaxConnsPerHost > 0
}

// limitsConnecting reports whether the copy for a request keeps CallConnectTimeout by itself. With TLS it would allow
// that time twice.
func (t *instanceTransports) limitsConnecting(target *url.URL) bool {
	base, standard := t.base.(*http.Transport)
	return standard && base.Dial == nil && target.Scheme == "http"
}

func (t *instanceTransports) closeIdleConnections() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, one := range t.copies {
		one.CloseIdleConnections()
	}
}

type instanceTransport struct {
	*http.Transport
	names  certificateNames
	trust  *tls.Config                           // nil if the transport checks certificates by itself
	chains atomic.Pointer[[][]*x509.Certificate] // of the last response
}

func copyTransport(base *http.Transport, names certificateNames) *instanceTransport {
	made := &instanceTransport{Transport: base.Clone(), names: names}
	made.Proxy = nil
	if base.TLSNextProto["h2"] != nil { // a copy would lose HTTP/2, or share these connections with base
		made.TLSNextProto, made.ForceAttemptHTTP2 = nil, true
	}
	if names != (certificateNames{}) {
		trust := made.TLSClientConfig
		if trust == nil {
			trust = &tls.Config{}
		}
		made.TLSClientConfig = names.tlsConfig(trust)
		if made.TLSClientConfig.InsecureSkipVerify != trust.InsecureSkipVerify && base.DialTLSContext == nil && base.DialTLS == nil {
			made.trust = trust
		}
	}
	return made
}

// limitConnecting makes a transport give up connections that no attempt waits for. It would go on, and with
// MaxConnsPerHost the next requests would wait behind them.
func limitConnecting(transport *http.Transport, limit time.Duration) {
	if transport.TLSHandshakeTimeout == 0 || transport.TLSHandshakeTimeout > limit {
		transport.TLSHandshakeTimeout = limit
	}
	dial := transport.DialContext
	if dial == nil && transport.Dial != nil {
		return
	} else if dial == nil {
		dial = (&net.Dialer{}).DialContext
	}
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		timer := time.AfterFunc(limit, cancel)
		connection, err := dialUntilEnd(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
			DNSStart: func(httptrace.DNSStartInfo) { timer.Stop() },
			DNSDone:  func(httptrace.DNSDoneInfo) { timer.Reset(limit) },
		}), dial, network, address)
		if !timer.Stop() && err != nil {
			err = &limitError{"CallConnectTimeout", limit}
		}
		return connection, err
	}
}

// dialUntilEnd returns when the context ends, even if the program's function ignores it.
func dialUntilEnd(ctx context.Context, dial dialFunc, network, address string) (net.Conn, error) {
	var connection net.Conn
	dialed := make(chan error)
	go func() {
		var err error
		connection, err = dial(ctx, network, address)
		select {
		case dialed <- err:
		case <-ctx.Done():
			if err == nil {
				connection.Close()
			}
		}
	}()
	select {
	case err := <-dialed:
		return connection, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// RoundTrip adds VerifiedChains to the response: the package tls sets them only after a check of its own.
func (t *instanceTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.Transport.RoundTrip(request)
	if err != nil || t.trust == nil || response.TLS == nil {
		return response, err
	}
	state := *response.TLS
	if last := t.chains.Load(); last != nil && (*last)[0][0].Equal(state.PeerCertificates[0]) {
		state.VerifiedChains = *last
	} else if chains, err := t.names.verify(state.PeerCertificates, t.trust); err == nil {
		state.VerifiedChains = chains
		t.chains.Store(&chains)
	}
	response.TLS = &state
	return response, nil
}
