package muster

import (
	"bufio"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/http/httptrace"
	"net/http/httputil"
	"net/url"
	"runtime"
	"strings"
	"testing"
	"time"
)

func waitUntil(done func() bool) {
	for !done() {
		runtime.Gosched()
	}
}

// summary returns the status, the body and the trailers of a response.
func summary(response *http.Response, err error) string {
	if err != nil {
		return "error"
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return "incomplete"
	}
	return fmt.Sprint(response.StatusCode, " ", string(text), response.Trailer.Get("Sum"))
}

// shop has a path for each feature of HTTP. Other paths respond with all that the request had.
func shop(response http.ResponseWriter, request *http.Request) {
	own := "http://" + request.Host
	body, _ := io.ReadAll(request.Body)
	switch request.URL.Path {
	case "/slash":
		http.Redirect(response, request, own+"/relative", http.StatusTemporaryRedirect)
	case "/relative":
		http.Redirect(response, request, "/all?a=%2F", http.StatusPermanentRedirect)
	case "/login":
		http.SetCookie(response, &http.Cookie{Name: "session", Value: "7"})
		http.Redirect(response, request, own+"/all", http.StatusSeeOther)
	case "/gzip":
		response.Header().Set("Content-Encoding", "gzip")
		packed := gzip.NewWriter(response)
		fmt.Fprint(packed, "packed")
		packed.Close()
	case "/trailer":
		response.Header().Set("Trailer", "Sum")
		fmt.Fprint(response, "body")
		response.Header().Set("Sum", "42")
	case "/connection":
		fmt.Fprint(response, request.RemoteAddr)
	case "/upgrade":
		connection, buffered, _ := response.(http.Hijacker).Hijack()
		defer connection.Close()
		fmt.Fprint(connection, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n")
		_, _ = io.Copy(connection, buffered)
	default:
		request.Header.Del("Referer") // it has the URL that the program has asked for
		fmt.Fprintln(response, request.Method, request.RequestURI, request.Header, request.ContentLength, string(body))
	}
}

// Goal: a request by name gives what it gives by address, also through a ReverseProxy. Method: both, with each path of
// the shop and each kind of body.
func TestByNameEqualsByAddress(t *testing.T) {
	address := serve(t, shop)
	service := newOrders(t, &http.Transport{}, address)
	bodies := map[string]func() io.Reader{
		"none": func() io.Reader { return nil }, "text": func() io.Reader { return strings.NewReader("data") },
		"stream": func() io.Reader { return io.MultiReader(strings.NewReader("da"), strings.NewReader("ta")) },
	}
	for _, pair := range [][2]string{{"http://orders", address}, {proxyTo(t, service, "http://orders"), proxyTo(t, service, address)}} {
		for _, path := range []string{"/a%2Fb?c=d", "/slash", "/login", "/gzip", "/trailer"} {
			for name, body := range bodies {
				var seen [2]string
				for at, host := range pair {
					request := newRequest(t, context.Background(), "POST", host+path, body())
					request.Header = http.Header{"Authorization": {"Bearer made-up"}, "Twice": {"1", "2"}}
					service.Jar, _ = cookiejar.New(nil)
					seen[at] = summary(service.Do(request))
				}
				equal(t, pair[0]+path+" with "+name, seen[0], seen[1])
				equal(t, seen[0], seen[0][0] == '2' || (path == "/slash" && name == "stream"), true)
			}
		}
	}
}

// proxyTo returns the URL of a ReverseProxy.
func proxyTo(t *testing.T, service *orders, address string) string {
	target, _ := url.Parse(address)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = service.Transport
	return serve(t, proxy.ServeHTTP)
}

// Goal: requests by name reuse their connection. Method: the instance responds with the address of the caller.
func TestConnectionsAreReused(t *testing.T) {
	service := newOrders(t, &http.Transport{MaxConnsPerHost: 1}, serve(t, shop))
	first := service.send("GET", "http://orders/connection", "")
	for n := 0; n < 10; n++ {
		service.send("HEAD", "http://orders/", "")
		equal(t, "connection", service.send("GET", "http://orders/connection", ""), first)
	}
}

// Goal: an upgraded connection works in both directions. Method: an echo, by name and through a ReverseProxy.
func TestUpgrades(t *testing.T) {
	service := newOrders(t, &http.Transport{}, serve(t, shop))
	for _, host := range []string{"http://orders", proxyTo(t, service, "http://orders")} {
		request := newRequest(t, context.Background(), "GET", host+"/upgrade", nil)
		request.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"echo"}}
		response, err := service.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(response.Body.(io.Writer), "hello")
		line, _ := bufio.NewReader(response.Body).ReadString('\n')
		equal(t, host, line, "hello\n")
		response.Body.Close()
	}
	service.shows("a=102/0")
}

// Goal: an instance that fails upgrades is ejected. Method: upgrades through a ReverseProxy, where the first instance
// refuses connections or responds with 500.
func TestFailedUpgradesEject(t *testing.T) {
	broken := serve(t, func(out http.ResponseWriter, _ *http.Request) { out.WriteHeader(http.StatusInternalServerError) })
	for _, bad := range []string{refusing(t), broken} {
		service := newOrders(t, &http.Transport{}, bad, serve(t, shop))
		proxy := proxyTo(t, service, "http://orders")
		for range 10 {
			request := newRequest(t, context.Background(), "GET", proxy+"/upgrade", nil)
			request.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"echo"}}
			response, err := service.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			response.Body.Close()
		}
		equal(t, bad, fmt.Sprint(service.balancer.ejected()), "[a]")
	}
}

// failOn5xx is a wrapper that turns a 5xx into an error.
type failOn5xx struct{ next http.RoundTripper }

func (f failOn5xx) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := f.next.RoundTrip(request)
	if err == nil && response.StatusCode >= 500 {
		response.Body.Close()
		return nil, fmt.Errorf("status %d", response.StatusCode)
	}
	return response, err
}

// Goal: a wrapper that turns a 500 into an error does not hide it. Method: one around muster's transport, and one below.
func TestAWrapperDoesNotHideA500(t *testing.T) {
	broken := serve(t, func(out http.ResponseWriter, _ *http.Request) { out.WriteHeader(http.StatusInternalServerError) })
	around := newOrders(t, &http.Transport{}, broken)
	around.Transport = failOn5xx{around.Transport}
	equal(t, "around", around.send("POST", "http://orders/", ""), "error")
	around.shows("a=95/0")

	below := newOrders(t, &http.Transport{}, broken)
	services := below.Transport.(*roundTripper).services
	services.base = failOn5xx{services.base}
	equal(t, "below", below.send("POST", "http://orders/", ""), "error")
	below.shows("a=90/0")
}

// Goal: a redirect to the address of an instance stays at this instance, and one to another host loses the credentials.
// Method: round robin over two instances that redirect.
func TestWhereRedirectsLead(t *testing.T) {
	elsewhere := serve(t, func(response http.ResponseWriter, request *http.Request) {
		fmt.Fprint(response, "elsewhere", request.Header.Get("Authorization"))
	})
	handler := func(response http.ResponseWriter, request *http.Request) {
		switch request.URL.Path {
		case "/own":
			http.Redirect(response, request, "http://"+request.Host+"/result?of="+request.Host, http.StatusFound)
		case "/other":
			http.Redirect(response, request, elsewhere, http.StatusFound)
		default:
			fmt.Fprint(response, request.URL.Query().Get("of") == request.Host, " ", request.Header.Get("Authorization"))
		}
	}
	service := newOrders(t, &http.Transport{}, serve(t, handler), serve(t, handler))
	for path, wanted := range map[string]string{"/own": "200 true secret", "/other": "200 elsewhere"} {
		request := newRequest(t, WithOptions(context.Background(), Use(RoundRobin)), "GET", "http://orders"+path, nil)
		request.Header.Set("Authorization", "secret")
		equal(t, path, summary(service.Do(request)), wanted)
	}
}

// Goal: requests by name bypass the proxy of the program, and lack its password. Others use it. Method: a proxy that
// responds by itself.
func TestProxies(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) { fmt.Fprint(response, "proxy") }))
	defer proxy.Close()
	address := serve(t, func(response http.ResponseWriter, request *http.Request) {
		fmt.Fprint(response, "instance", request.Header.Get("Proxy-Authorization"))
	})
	through := &url.URL{Scheme: "http", User: url.UserPassword("someone", "made-up"), Host: proxy.Listener.Addr().String()}
	service := newOrders(t, &http.Transport{Proxy: http.ProxyURL(through)}, address)
	defer service.CloseIdleConnections()
	request := newRequest(t, context.Background(), "GET", "http://orders/", nil)
	request.Header.Set("Proxy-Authorization", "Basic made-up")
	equal(t, "by name", summary(service.Do(request)), "200 instance")
	equal(t, "the request is unchanged", len(request.Header), 1)
	equal(t, "by address", service.send("GET", address, ""), "200 proxy")
}

// Goal: no other instance gets a request that was redirected to the address of one. Method: that request fails in each
// way, or its instance leaves the list before it.
func TestARedirectedRequestStaysAtItsInstance(t *testing.T) {
	for _, one := range []struct{ name, response, points string }{
		{"unavailable", "503 ", "a=96/0 b=100/0"}, {"dead", "error", "a=91/0 b=100/0"}, {"unlisted", "503 ", "b=100/0"},
	} {
		first := httptest.NewServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
			if request.URL.Path == "/job" {
				unavailable(response, request)
				return
			}
			http.Redirect(response, request, "http://"+request.Host+"/job", http.StatusTemporaryRedirect)
		}))
		t.Cleanup(first.Close)
		service := newOrders(t, &http.Transport{}, first.URL, serve(t, echo))
		service.CheckRedirect = func(*http.Request, []*http.Request) error {
			switch one.name {
			case "dead":
				first.Close()
			case "unlisted":
				rest := &List{Endpoints: service.balancer.newest().Endpoints[1:]}
				service.balancer.newest = func() *List { return rest }
			}
			return nil
		}
		equal(t, one.name, service.send("PUT", "http://orders/", "x"), one.response)
		service.shows(one.points)
	}
}

// Goal: a name with a namespace never reaches the service of another one. Method: only the default namespace has orders.
func TestANameWithANamespaceNeedsAnAlias(t *testing.T) {
	o := newOrders(t, &http.Transport{}, serve(t, func(http.ResponseWriter, *http.Request) {}))
	o.Transport.(*roundTripper).client.config.Aliases = map[string]string{"other": "orders"}
	for host, wanted := range map[string]string{
		"dev@@shop@@orders": "error", "shop@@orders": "error", "me%40a.b:c%40%40@orders": "200 ", "Other": "200 ",
	} {
		equal(t, host, o.send("POST", "http://"+host+"/", ""), wanted)
	}
	_, err := New(Config{Aliases: map[string]string{"a.b": "orders"}})
	equal(t, "an alias with a dot is refused", err != nil, true)
}

// Goal: a slow name service does not use up the time to connect. Method: a lookup begins, and the limit must be gone.
func TestALookupIsNotLimited(t *testing.T) {
	a, ctx := beginAttempt(context.Background(), &Config{CallConnectTimeout: time.Hour}, false, false)
	defer a.stop()
	trace := httptrace.ContextClientTrace(ctx)
	trace.GetConn("")
	trace.DNSStart(httptrace.DNSStartInfo{})
	equal(t, "limited during the lookup", a.timers[0].Stop(), false)
	trace.ConnectStart("", "")
	equal(t, "limited after it", a.timers[1].Stop(), true)
}

// Goal: the time to connect is limited even if the program's dialer ignores its context. Method: that dialer waits for the
// end of the test.
func TestConnectingIsLimitedWithAnyDialer(t *testing.T) {
	end := make(chan struct{})
	defer close(end)
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		<-end
		return nil, net.ErrClosed
	}}
	limitConnecting(transport, time.Millisecond)
	_, err := transport.DialContext(context.Background(), "tcp", "127.0.0.1:1")
	equal(t, "the limit is reached", has[*limitError](err), true)
}
