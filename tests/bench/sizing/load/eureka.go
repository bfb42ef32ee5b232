package main

import (
	"bytes"
	"compress/gzip"
	"math/rand"
	"net/http"
	"strconv"
	"strings"
	"sync"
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
	client, fetcher := newClient("eureka", host), &Fetcher{}
	for ; due < end(); due += period {
		sleepUntil(due)
		fetcher.fetch(client, due)
	}
}

// Fetcher reads the registry as Netflix's client does. Without a list, it notices only the wrong hash of a repair.
type Fetcher struct {
	sync.Mutex
	keepsList     bool
	isReplacement bool
	list          KeptList
	updates       int
}

var documents = sync.Pool{New: func() any { return &bytes.Buffer{} }}

func (f *Fetcher) fetch(client *Client, due time.Duration) {
	f.Lock()
	defer f.Unlock()
	client.keepsBodies = f.keepsList
	if f.updates == 0 {
		if f.read(client, "first_list", due); !f.isReplacement {
			client.backdateLastRepair()
		}
		return
	}
	switch hash, isApplied := f.read(client, "delta", due); {
	case hash == "REPAIR_1_":
		f.read(client, "repair", now())
	case isApplied && f.keepsList && hash != f.list.hash():
		tally.add("wrong_hashes", due, 1)
		f.read(client, "repair", now())
	}
}

// read fetches and applies a document. It unlocks the Fetcher during the request, and drops the response if another
// one was applied meanwhile.
func (f *Fetcher) read(client *Client, name string, due time.Duration) (hash string, isApplied bool) {
	path, updates := "/eureka/apps", f.updates
	if name == "delta" {
		path += "/delta"
	}
	f.Unlock()
	response := client.measure(name, due, "GET", path, eurekaHeaders, "")
	f.Lock()
	tally.add(name+"_bytes", now(), float64(response.length))
	if response.status != http.StatusOK || updates != f.updates {
		return "", false
	}
	f.updates++
	if response.body == nil {
		return "", true
	}
	document := documents.Get().(*bytes.Buffer)
	defer documents.Put(document)
	document.Reset()
	must(document.ReadFrom(must(gzip.NewReader(bytes.NewReader(response.body)))))
	if f.keepsList {
		f.keep(name == "delta", document.Bytes(), response.length)
	}
	given, _ := textAfter(document.Bytes(), `"apps__hashcode":"`)
	return string(given), true
}

// keep also measures the bytes of an instance in a list, and of a replacement in a short delta.
func (f *Fetcher) keep(isDelta bool, document []byte, sentBytes int) {
	name := "sampled_delta"
	if !isDelta {
		name, f.list = "sampled_list", KeptList{}
	}
	added := f.list.apply(document)
	if !isDelta || bytes.Contains(document, []byte(`DirtyTimestamp":"0"`)) { // only a short delta has such a removal
		tally.add(name+"_bytes", now(), float64(sentBytes))
		tally.add(name+"_instances", now(), float64(added))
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
