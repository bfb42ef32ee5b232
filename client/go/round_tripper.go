package muster

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// RoundTripper returns a transport for http.Client that knows the names of services: a request for http://orders/path
// goes to an instance of orders, and one for https://orders/path to its SecurePort. If the call fails, it goes to another
// instance where that is safe: docs/client-contract.md has the rules. Requests for other hosts, which have a dot or a port in
// their names, are sent unchanged.
//
// The call ends when the body of the response was read to its end, or is closed. Base sends all requests. It should not
// use proxies for the addresses of instances. Nil means http.DefaultTransport, without proxies for services.
func (c *Client) RoundTripper(base http.RoundTripper) http.RoundTripper {
	if base != nil {
		return &roundTripper{c, base, base}
	}
	base = http.DefaultTransport
	if standard, is := base.(*http.Transport); is {
		direct := standard.Clone()
		direct.Proxy = nil
		return &roundTripper{c, direct, http.DefaultTransport}
	}
	return &roundTripper{c, base, base}
}

type optionsKey struct{}

// WithOptions returns a context for requests through RoundTripper, which then pick the endpoint with these options.
func WithOptions(ctx context.Context, options ...PickOption) context.Context {
	return context.WithValue(ctx, optionsKey{}, options)
}

type roundTripper struct {
	client   *Client
	services http.RoundTripper // sends the requests to instances
	others   http.RoundTripper // sends all other requests
}

// CloseIdleConnections is what http.Client.CloseIdleConnections calls.
func (t *roundTripper) CloseIdleConnections() {
	for _, one := range []http.RoundTripper{t.services, t.others} {
		if closer, can := one.(interface{ CloseIdleConnections() }); can {
			closer.CloseIdleConnections()
		}
	}
}

// RoundTrip sends a request.
func (t *roundTripper) RoundTrip(request *http.Request) (*http.Response, error) {
	name := serviceIn(request.URL)
	if name == "" {
		return t.others.RoundTrip(request)
	}
	finder, call, how, err := t.begin(request, name)
	if err != nil {
		if request.Body != nil {
			request.Body.Close()
		}
		return nil, err
	}
	body := request.Body
	for attempt := 1; ; attempt++ {
		response, err := t.send(request, body, call)
		if !failed(response, err) || attempt == endpointsMax || !repeatable(request, err) {
			return response, err
		}
		how.tried = append(how.tried, call.Endpoint.ID)
		next, missing := finder.balancer.call(how)
		if missing != nil {
			return response, err
		}
		if !finder.retries.take() {
			next.End(Cancelled)
			return response, err
		}
		if response != nil {
			response.Body.Close()
		}
		if request.GetBody != nil {
			if body, err = request.GetBody(); err != nil {
				next.End(Cancelled)
				return nil, err
			}
		}
		call = next
	}
}

// begin begins the first call for a request.
func (t *roundTripper) begin(request *http.Request, name string) (*finder, *Call, choice, error) {
	options, _ := request.Context().Value(optionsKey{}).([]PickOption)
	how, err := choiceOf(Automatic, options)
	if err != nil {
		return nil, nil, how, err
	}
	how.secure = request.URL.Scheme == "https"
	finder, err := t.client.Service(name).ready(request.Context())
	if err != nil {
		return nil, nil, how, err
	}
	finder.retries.add()
	call, err := finder.balancer.call(how)
	return finder, call, how, err
}

// send sends the request to the endpoint of the call. It ends the call, or lets the body of the response end it.
func (t *roundTripper) send(request *http.Request, body io.ReadCloser, call *Call) (*http.Response, error) {
	ctx := request.Context()
	sent, address := request.WithContext(ctx), *request.URL
	if address.Host = call.Endpoint.HostPort(); address.Scheme == "https" {
		address.Host = call.Endpoint.SecureHostPort()
	}
	if sent.URL, sent.Body = &address, body; request.Host == request.URL.Host {
		sent.Host = "" // the program did not choose it; the instance gets its own address
	}
	response, err := t.services.RoundTrip(sent)
	if err != nil {
		call.End(outcomeIn(ctx, err))
		return response, err
	}
	response.Request = request // a relative redirect then leads to the service, not to this endpoint
	switch {
	case failed(response, nil):
		call.End(Timeout)
	case response.Body == http.NoBody || response.StatusCode == http.StatusSwitchingProtocols:
		call.End(Success)
	default:
		response.Body = &callBody{response.Body, ctx, call}
	}
	return response, nil
}

// failed reports whether a call failed: the instance, or a proxy before it, cannot serve now.
func failed(response *http.Response, err error) bool {
	if err != nil {
		return true
	}
	switch response.StatusCode {
	case http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}

// serviceIn returns the service that a URL names, or an empty text if it names another host.
func serviceIn(address *url.URL) string {
	isHTTP := address.Scheme == "http" || address.Scheme == "https"
	if !isHTTP || strings.ContainsAny(address.Host, ".:") || strings.EqualFold(address.Host, "localhost") {
		return ""
	}
	return address.Host
}

// callBody is the body of a response. It ends the call.
type callBody struct {
	io.ReadCloser
	ctx  context.Context
	call *Call
}

func (b *callBody) Read(into []byte) (int, error) {
	count, err := b.ReadCloser.Read(into)
	switch {
	case err == io.EOF:
		b.call.End(Success)
	case err != nil:
		b.call.End(outcomeIn(b.ctx, err))
	}
	return count, err
}

func (b *callBody) Close() error {
	err := b.ReadCloser.Close()
	b.call.End(Success)
	return err
}
