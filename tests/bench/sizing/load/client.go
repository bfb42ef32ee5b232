package main

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"math"
	"math/rand"
	"net"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"
)

const netflixTimeout = 8 * time.Second

// requestTimeout returns the default of the client that this one plays.
func (c *Client) requestTimeout() time.Duration {
	switch {
	case c.kind == "eureka" && plan.Spring && c.hasStarter:
		return 12 * time.Second
	case c.kind == "eureka" && plan.Spring:
		return 180 * time.Second
	case c.kind == "eureka":
		return netflixTimeout
	case c.kind == "watcher" && plan.Spring && (c.failures == 0 || c.failures >= len(c.nodes)):
		return 5 * time.Second // the starter hurries only while it has other nodes to try
	}
	return 2 * time.Second
}

// countedConn counts the bytes below TLS.
type countedConn struct {
	net.Conn
	received    *atomic.Int64
	readTimeout time.Duration // if it is not 0, each read gets this time anew, as in Java
}

func (c countedConn) Read(buffer []byte) (int, error) {
	if c.readTimeout > 0 {
		c.SetDeadline(time.Now().Add(c.readTimeout))
	}
	count, err := c.Conn.Read(buffer)
	c.received.Add(int64(count))
	return count, err
}

func (c countedConn) Write(buffer []byte) (int, error) {
	count, err := c.Conn.Write(buffer)
	byteCounts["sent_bytes"].Add(int64(count))
	return count, err
}

// A change of an instance fits into this size.
const readerBytes = 2048

// An empty delta fits into this size. Longer bodies are skipped, unless the client has keepsBodies set.
const shortBodyMax = 200

// Client keeps one connection. It has its own order of the nodes, and stays at a node until that fails.
type Client struct {
	kind        string
	from        net.IP
	nodes       []string // the first one is in use
	conn        net.Conn
	reader      *bufio.Reader
	request     []byte
	failures    int // in a row
	hasStarter  bool
	cookie      string        // as in Spring's default transport, it ends with the connection
	sentAt      time.Duration // when a request was last written
	keepsBodies bool
}

// newClient returns a client on the host with this number.
func newClient(kind string, host int) *Client {
	client := &Client{kind: kind, from: addressOf(host), hasStarter: plan.WatchOnly || host/len(plan.Nodes)%3 == 0}
	home := host % len(plan.Nodes)
	client.nodes = append(client.nodes, plan.Nodes[home])
	for _, other := range rand.Perm(len(plan.Nodes)) {
		if other != home {
			client.nodes = append(client.nodes, plan.Nodes[other])
		}
	}
	return client
}

// addressOf returns an address on loopback, so the probes of the nodes stay on this machine.
func addressOf(host int) net.IP {
	return net.IPv4(127, byte(1+host/62500), byte(host/250%250), byte(1+host%250))
}

// send sends a request to the node in use, and reads the head of the response.
func (c *Client) send(method, path, headers, body string) (Response, error) {
	deadline := time.Now().Add(c.requestTimeout())
	if c.conn == nil {
		if err := c.connect(deadline); err != nil {
			return Response{}, err
		}
	}
	if c.kind == "eureka" {
		deadline = time.Now().Add(c.requestTimeout()) // the handshake had its own time
	}
	c.conn.SetDeadline(deadline)
	if c.cookie != "" {
		headers += "Cookie: " + c.cookie + "\r\n"
	}
	if plan.Token != "" {
		headers += "Authorization: Bearer " + plan.Token + "\r\n"
	}
	c.request = c.request[:0]
	for _, part := range [...]string{method, " ", path, " HTTP/1.1\r\nHost: ", c.nodes[0], "\r\n", headers,
		"Content-Length: ", strconv.Itoa(len(body)), "\r\n\r\n", body} {
		c.request = append(c.request, part...)
	}
	if _, err := c.conn.Write(c.request); err != nil {
		return Response{}, err
	}
	c.sentAt = now()
	response, err := readResponse(c.reader)
	if response.cookie != "" {
		c.cookie = response.cookie
	}
	return response, err
}

func (c *Client) connect(deadline time.Time) error {
	dialer := net.Dialer{Deadline: deadline, LocalAddr: &net.TCPAddr{IP: c.from}, KeepAlive: -1}
	socket, err := dialer.Dial("tcp4", c.nodes[0])
	if err != nil {
		return err
	}
	socket.SetDeadline(deadline)
	counted := countedConn{Conn: socket, received: byteCounts[c.kind+"_bytes"]}
	if c.kind == "eureka" {
		counted.readTimeout = c.requestTimeout()
	}
	if c.conn = counted; !plan.Large {
		c.conn, err = startTLS(counted)
	}
	c.reader = bufio.NewReaderSize(c.conn, readerBytes)
	return err
}

// readBody returns nil for a body that it has skipped.
func (c *Client) readBody(length int) ([]byte, error) {
	if c.keepsBodies || length <= shortBodyMax {
		body := make([]byte, length)
		_, err := io.ReadFull(c.reader, body)
		return body, err
	}
	if records, canSkip := c.conn.(*RecordConn); canSkip {
		return nil, records.skipRest(length - must(c.reader.Discard(c.reader.Buffered())))
	}
	_, err := io.CopyN(io.Discard, c.reader, int64(length))
	return nil, err
}

func (c *Client) disconnect() {
	if c.conn != nil {
		c.conn.Close()
		c.conn, c.cookie = nil, ""
	}
}

// moveOn gives up the node in use.
func (c *Client) moveOn(reason error) {
	log.Printf("%.3f s: %s leaves %s: %v", now().Seconds(), c.kind, c.nodes[0], reason)
	tally.add("moves", now(), 1)
	c.disconnect()
	c.nodes = append(c.nodes[1:], c.nodes[0])
	c.failures++
	time.Sleep(seconds(c.pauseSeconds() * (1 + rand.Float64()) / 2))
}

// pauseSeconds returns the longest pause before the next attempt: of Netflix's client, the starter, or muster's others.
func (c *Client) pauseSeconds() float64 {
	switch {
	case c.kind == "eureka" || c.failures == 1 || (plan.Spring && c.failures <= len(c.nodes)):
		return 0
	case plan.Spring:
		return math.Min(2, 0.1*math.Pow(2, float64(c.failures-len(c.nodes))))
	}
	return math.Min(interval.Seconds()/3, math.Pow(2, float64(c.failures-2)))
}

// ask makes up to three attempts. The status is 0 if all failed.
func (c *Client) ask(method, path, headers, body string) Response {
	for attempt := 0; attempt < 3 && attempt < len(c.nodes); attempt++ {
		wasConnected := c.conn != nil
		response, err := c.send(method, path, headers, body)
		if err == nil {
			response.body, err = c.readBody(response.length)
		}
		if err == nil && (response.status == http.StatusTooManyRequests || response.status >= 500) {
			err = fmt.Errorf("%s %s: status %d", method, path, response.status)
		}
		if err == nil {
			c.failures = 0
			return response
		}
		if c.kind == "eureka" && wasConnected {
			c.disconnect() // Netflix's client spends its second attempt on the same node
		} else {
			c.moveOn(err)
		}
	}
	return Response{}
}

// measure sends a request that was due at `due`, and records its delay as `name`. A failure counts with its delay, too.
func (c *Client) measure(name string, due time.Duration, method, path, headers, body string) Response {
	tally.add("unanswered", due, 1)
	response := c.ask(method, path, headers, body)
	status := response.status
	tally.add("unanswered", due, -1)
	tally.delay(name, due)
	took := now() - due
	if took > netflixTimeout {
		tally.add("slow", due, 1)
	}
	// A node may have executed a cancel just before it was killed. The next one then responds with 404.
	accepted := status/100 == 2 || (method == "DELETE" && status == http.StatusNotFound)
	// Spring's socket waits for minutes, but its scheduler gives a request up after one interval.
	if !accepted || (plan.Spring && took > interval) {
		log.Printf("%.3f s: %s %s failed with status %d after %v", now().Seconds(), method, path, status, took)
		tally.add("failed", due, 1)
	}
	return response
}
