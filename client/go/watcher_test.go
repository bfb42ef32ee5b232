package muster

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// streamNode is a node whose streams the test writes. Its list has the instance "polled".
type streamNode struct {
	url      string
	requests chan *writtenStream
}

// writtenStream is a request for a stream. The node sends each text. It breaks the connection when the channel is
// closed.
type writtenStream struct {
	path, cursor string
	texts        chan string
}

const synced = "event: synced\ndata: {\"isolated\": false}\n"

func newStreamNode(t *testing.T) *streamNode {
	node := &streamNode{requests: make(chan *writtenStream, 1)}
	server := httptest.NewServer(node)
	t.Cleanup(server.Close)
	node.url = server.URL
	return node
}

func (n *streamNode) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	switch request.URL.Path {
	case "/v1/watch":
		made := &writtenStream{request.URL.RequestURI(), request.Header.Get("Last-Event-ID"), make(chan string)}
		n.requests <- made
		response.Header().Set("Content-Type", "text/event-stream")
		for {
			select {
			case text, more := <-made.texts:
				if !more {
					panic(http.ErrAbortHandler)
				}
				fmt.Fprint(response, text)
				response.(http.Flusher).Flush()
			case <-request.Context().Done():
				return
			}
		}
	case "/v1/peers":
		<-request.Context().Done() // a response could make the client return to its home node
	default:
		fmt.Fprint(response, listOf("polled"))
	}
}

func serviceEvent(service string, ids ...string) string {
	return fmt.Sprintf("event: service\ndata: {%q: %q, %s\n\n", "service", service, listOf(ids...)[len(`{"service": "s", `):])
}

// watching has a client that follows the streams of these nodes, and has found the service s.
type watching struct {
	*Client
	t     *testing.T
	clock *handClock
}

func newWatching(t *testing.T, nodes ...*streamNode) *watching {
	t.Helper()
	client, clock, _ := testClient(t, func(c *Config) {
		c.NoWatch, c.Transport, c.Nodes = false, newTransport(time.Minute), nil
		c.RequestTimeout = time.Hour // the clock of the test is faster than the node
		for _, node := range nodes {
			c.Nodes = append(c.Nodes, node.url)
		}
	}, nil)
	t.Cleanup(func() { _ = client.CloseAfter(context.Background(), 0) })
	w := &watching{client, t, clock}
	w.sees("s", "polled")
	return w
}

func twoNodes(t *testing.T) (w *watching, home, second *streamNode) {
	t.Helper()
	home, second = newStreamNode(t), newStreamNode(t)
	w = newWatching(t, home, second)
	if w.Nodes().Order[0] != home.url {
		home, second = second, home
	}
	return w, home, second
}

// sees waits until the service has these instances.
func (w *watching) sees(service, ids string) {
	w.t.Helper()
	w.until(service+" has "+ids, func() bool {
		list, err := w.Service(service).Find(context.Background())
		return err == nil && idsOf(list) == ids
	})
}

// polled reports whether the client polls the service.
func (w *watching) polled(service string) bool {
	f := w.finders[service]
	f.mu.Lock()
	defer f.mu.Unlock()
	return !f.watched
}

func (w *watching) until(what string, isTrue func() bool) {
	w.t.Helper()
	end, tick := time.After(20*time.Second), time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !isTrue() {
		select {
		case <-tick.C:
		case <-end:
			w.t.Fatalf("not in time: %s; %+v", what, w.Stats())
		}
	}
}

// next moves the clock until one of the nodes gets a request for a stream.
func (w *watching) next(node *streamNode) *writtenStream {
	w.t.Helper()
	var found *writtenStream
	w.until("the next stream", func() bool {
		select {
		case found = <-node.requests:
		default:
			if len(w.watcher.added) == 0 { // the watcher knows the services
				w.clock.advance(gatherTime)
			}
		}
		return found != nil
	})
	return found
}

// Goal: the program sees changes without polls, also those of a service that it begins to use later. Method: a node
// sends a list and changes. The clock moves on for many polls.
func TestChangesArriveWithoutPolls(t *testing.T) {
	node := newStreamNode(t)
	w := newWatching(t, node)
	stream := w.next(node)
	equal(t, "first request", []any{stream.path, stream.cursor}, []any{"/v1/watch?alive_ms=2000&service=s", ""})
	stream.texts <- serviceEvent("s", "a", "b")
	stream.texts <- synced + "id: c1\n\n"
	w.sees("s", "a b")
	stream.texts <- "id: c2\n\n"
	w.until("no more polls", func() bool { return !w.polled("s") })
	polls := w.Stats().Polls
	for n := 0; n < 10; n++ {
		w.clock.advance(5 * time.Second)
		stream.texts <- fmt.Sprintf("event: change\ndata: {\"service\": \"s\", \"id\": \"b\", \"cause\": \"changed\", \"instance\": {\"id\": \"b\", \"status\": \"UP\", \"port\": %d}}\nid: c2\n\n", n+1)
		w.until("the change", func() bool {
			list, _ := w.Service("s").Find(context.Background())
			return list.Endpoints[1].Port == n+1 && list.State == Fresh
		})
	}
	equal(t, "polls", w.Stats().Polls, polls)

	w.sees("t", "polled")
	stream = w.next(node)
	equal(t, "second request", []any{stream.path, stream.cursor}, []any{"/v1/watch?alive_ms=2000&service=s&service=t&full=t", "c2"})
	stream.texts <- serviceEvent("t", "x")
	stream.texts <- synced + "id: c3\n\n"
	w.sees("t", "x")
	w.sees("s", "a b")
	stats := w.Stats()
	equal(t, "stats", []any{stats.Streams, stats.Changes, stats.Watching, stats.Failures}, []any{2, 12, true, 0})
}

// Goal: after a failure the client continues at another node. Method: the first stream breaks after an event without an
// id, the second one becomes silent, and the third one announces its end.
func TestTheNextStreamContinues(t *testing.T) {
	w, home, second := twoNodes(t)
	stream := w.next(home)
	stream.texts <- serviceEvent("s", "a") + synced + "id: c1\n\n" + serviceEvent("s", "lost")
	w.sees("s", "a")
	close(stream.texts)
	stream = w.next(second)
	equal(t, "cursor", stream.cursor, "c1")
	stream.texts <- synced + "id: c2\n\n"
	w.until("the second stream", func() bool { return w.Stats().Watching })
	w.sees("s", "a")
	w.clock.advance(w.config.RequestTimeout) // the time limit for silence is shorter
	stream = w.next(home)
	equal(t, "after silence", []any{stream.cursor, w.Stats().Failures}, []any{"c2", 2})
	stream.texts <- synced + "id: c3\n\n"
	stream.texts <- "id: c4\nretry: 3000\n\n"
	close(stream.texts)
	w.until("the end", func() bool { return !w.Stats().Watching })
	before := w.clock.now()
	equal(t, "after an announced end", w.next(home).cursor, "c4")
	equal(t, "waited", w.clock.now()-before >= 3*time.Second, true)
	equal(t, "failures", w.Stats().Failures, 2)
}

// Goal: the client leaves a node that is cut off from the others, and returns to its home node when that works again.
// Method: the home node becomes isolated, and later responds to node discovery.
func TestTheClientFollowsTheBestNode(t *testing.T) {
	w, home, second := twoNodes(t)
	stream := w.next(home)
	stream.texts <- serviceEvent("s", "a") + synced + "id: c1\n\n"
	w.sees("s", "a")
	stream.texts <- "event: synced\ndata: {\"isolated\": true}\nid: c2\n\n"
	w.until("a request for node discovery", func() bool { return len(w.discovery.wanted) > 0 })
	equal(t, "it stays until another node responds", w.Stats().Watching, true)
	offer(w.watcher.responded, second.url)
	stream = <-second.requests
	equal(t, "cursor", stream.cursor, "c2")
	stream.texts <- synced + "id: c3\n\n"
	w.until("the stream of the other node", func() bool { return w.Stats().Watching })
	offer(w.watcher.responded, home.url)
	equal(t, "cursor", (<-home.requests).cursor, "c3")
	equal(t, "failures", w.Stats().Failures, 0)
}

// Goal: a poll of a node that hangs does not hold up the stream. Method: a list arrives while a poll waits.
func TestAPollDoesNotHoldUpTheStream(t *testing.T) {
	asked, release := make(chan struct{}), make(chan struct{})
	client, _, _ := testClient(t, func(c *Config) { c.Nodes = []string{nodeA} }, script{"GET /v1/services/": func() (int, string, map[string]string) {
		close(asked)
		<-release
		return 200, listOf("old"), nil
	}}.respond)
	f, polled := newFinder(client, "s"), make(chan bool)
	go func() { polled <- f.poll(context.Background()) }()
	<-asked
	f.tell(&news{endpoints: endpointsNamed([]string{"new"})}, 0, true)
	equal(t, "during the poll", idsOf(f.list()), "new")
	close(release)
	<-polled
	equal(t, "after it", idsOf(f.list()), "new")
}

// Goal: a service whose name nodes write in another way is polled. Method: a stream sends the list of such a service.
func TestANameThatNodesChange(t *testing.T) {
	node := newStreamNode(t)
	w := newWatching(t, node)
	w.sees("Straße", "polled")
	stream := w.next(node)
	stream.texts <- serviceEvent("s", "a") + serviceEvent("strasse", "a") + synced + "id: c1\n\nid: c2\n\n"
	w.until("the stream is used", func() bool { return !w.polled("s") })
	polls := w.Stats().Polls
	w.clock.advance(10 * time.Second)
	w.until("another poll", func() bool { return w.Stats().Polls > polls })
	equal(t, "polled", w.polled("Straße"), true)
}

// Goal: without a stream the client polls, and the node is not avoided. Method: nodes respond to a request for a
// stream in several ways that are no stream.
func TestNodesWithoutStreams(t *testing.T) {
	const stream = "text/event-stream"
	for _, one := range []struct {
		name, kind, text string
		status           int
		failures         int64
	}{
		{"an unknown path", "application/json", "{}", 404, 0},
		{"too many streams", "application/json", "{}", 503, 0},
		{"another kind of response", "application/json", "{}", 200, 0},
		{"an event that is no JSON", stream, "event: service\ndata: {\n\n", 200, 2},
		{"a change of an unknown list", stream, "event: change\ndata: {\"service\": \"s\", \"id\": \"a\", \"instance\": null}\n\n", 200, 2},
		{"a cursor that fits into no header", stream, synced + "id: \a\n\n", 200, 2},
		{"the end before everything was sent", stream, serviceEvent("s", "a") + "id: c1\n\n", 200, 2},
	} {
		t.Run(one.name, func(t *testing.T) {
			respond := script{"GET /v1/services/": responds(200, listOf("polled")), "GET /v1/peers": responds(200, `{"nodes": []}`),
				"GET /v1/watch": func() (int, string, map[string]string) {
					return one.status, one.text, map[string]string{"Content-Type": one.kind, "Retry-After": "300"}
				}}.respond
			client, clock, _ := testClient(t, func(c *Config) { c.Nodes = []string{nodeA} }, respond)
			f, w := newFinder(client, "s"), newWatcher(client)
			f.step(context.Background())
			w.finders, w.due = func() map[string]*finder { return map[string]*finder{"s": f} }, 0
			for client.Stats().Requests < 3 || w.stream != nil { // one poll and two streams
				if w.stream == nil {
					clock.advance(w.due - clock.now())
				}
				w.step(context.Background())
			}
			pollAgain(f, clock)
			stats := client.Stats()
			equal(t, "polls and failures", []any{idsOf(f.list()), stats.Polls, stats.Failures, stats.Watching}, []any{"polled", 2, one.failures, false})
		})
	}
}
