package main

import (
	"bytes"
	"compress/gzip"
	"io"
	"math/rand"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const eurekaHeaders = "Accept: application/json\r\nAccept-Encoding: gzip\r\nUser-Agent: Apache-HttpClient/5\r\n"

// startEurekaClients starts clients that fetch the registry once, and then deltas. They keep no list.
func startEurekaClients() {
	for number := 0; number < plan.EurekaClients; number++ {
		go fetch(number, interval+spread(number, plan.EurekaClients, interval), interval)
	}
	for number := 0; number < plan.EagerEurekaClients; number++ {
		go fetch(number, interval+spread(number, plan.EagerEurekaClients, time.Second), time.Second)
	}
}

func fetch(host int, due, period time.Duration) {
	client := newClient("eureka", host)
	for hasList := false; due < end(); due += period {
		sleepUntil(due)
		if hasList {
			client.fetchDelta(due)
		} else {
			hasList = client.fetchRegistry(due)
			client.backdateLastRepair()
		}
	}
}

func (c *Client) fetchRegistry(due time.Duration) bool {
	return c.measure("registry", due, "GET", "/eureka/apps", eurekaHeaders, "") == http.StatusOK
}

// fetchDelta also fetches the registry if the node asks for that, by an empty delta with a wrong hash.
func (c *Client) fetchDelta(due time.Duration) {
	status := c.measure("delta", due, "GET", "/eureka/apps/delta", eurekaHeaders, "")
	if status != http.StatusOK || len(c.shortBody) == bodyStartMax {
		return
	}
	if unpacked, err := gzip.NewReader(bytes.NewReader(c.shortBody)); err == nil {
		if text, _ := io.ReadAll(unpacked); bytes.Contains(text, []byte("REPAIR_1_")) {
			c.fetchRegistry(now())
		}
	}
}

// backdateLastRepair gives the client a random place in the default period of repairs, which is longer than a run. So
// repairs come at their steady rate. The cookie's first number is the time of the last one.
func (c *Client) backdateLastRepair() {
	if _, rest, found := strings.Cut(c.cookie, "."); found {
		last := time.Now().UnixMilli() - rand.Int63n((10 * time.Minute).Milliseconds())
		c.cookie = "muster-delta=" + strconv.FormatInt(last, 16) + "." + rest
	}
}
