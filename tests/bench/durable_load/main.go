// The load of durable_writes.py. Each writer sends its next write when it has the response to the last one. Prints the
// number of writes, their seconds, and the p99 in milliseconds. A write that fails ends the program.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"sort"
	"sync/atomic"
	"time"
)

const instancesPerService = 20

var (
	server      = flag.String("server", "musterd", "musterd or etcd")
	port        = flag.Int("port", 0, "its port on loopback")
	writers     = flag.Int("writers", 1, "writes in flight")
	connections = flag.Int("connections", 1, "only etcd's writers can share one")
	size        = flag.Int64("size", 2000, "instances, which are written in turn")
	seconds     = flag.Float64("seconds", 0, "with 0, each instance is written once")

	began = time.Now()
	run   = os.Getpid()
	sent  atomic.Int64
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// next returns a write that differs from all earlier ones, unless the run is over.
func next() (path, body string, ok bool) {
	number := sent.Add(1)
	instance := number % *size
	path = fmt.Sprintf("/v1/services/s%d/instances/i%d", instance/instancesPerService, instance)
	body = fmt.Sprintf(`{"address":"127.0.0.1","port":%d,"check":{"kind":"none"},"metadata":{"version":"%d.%d"}}`,
		1+instance%65535, run, number)
	if *seconds == 0 {
		return path, body, number <= *size
	}
	return path, body, time.Since(began).Seconds() < *seconds
}

func writeToMusterd(socket net.Conn) (delays []time.Duration) {
	input := bufio.NewReader(socket)
	for path, body, ok := next(); ok; path, body, ok = next() {
		start := time.Now()
		must(fmt.Fprintf(socket, "PUT %s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s", path, len(body), body))
		response := must(http.ReadResponse(input, nil))
		if response.StatusCode >= 300 || response.Header.Get("Muster-Warning") != "" {
			log.Fatalf("%s: %s %v", path, response.Status, response.Header)
		}
		must(io.Copy(io.Discard, response.Body))
		delays = append(delays, time.Since(start))
	}
	return delays
}

func main() {
	flag.Parse()
	write := map[string]func(net.Conn) []time.Duration{"musterd": writeToMusterd, "etcd": writeToEtcd}[*server]
	results := make(chan []time.Duration)
	for i := 0; i < *connections; i++ {
		go func() { results <- write(must(net.Dial("tcp", fmt.Sprint("127.0.0.1:", *port)))) }()
	}
	var delays []time.Duration
	for i := 0; i < *connections; i++ {
		delays = append(delays, <-results...)
	}
	took := time.Since(began)
	sort.Slice(delays, func(a, b int) bool { return delays[a] < delays[b] })
	fmt.Println(len(delays), took.Seconds(), delays[len(delays)*99/100].Seconds()*1000)
}
