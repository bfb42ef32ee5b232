// Puts load on a registry as its clients do. ../nacos.py starts it for Nacos's clients:
//
//	client_load grpc-register|grpc-query|http-register|http-query SECONDS PORT
//	client_load delay SECONDS PORT OTHER_PORT
//	client_load connections COUNT PORT
//
// It prepares, prints "ready", waits for a line, works, and prints one number. Its connections stay until its input ends.
//
// ../registries starts it to keep instances registered until its input ends. It prints their number when all have started:
//
//	client_load instances COUNT PORT Eureka|Nacos|Consul NETWORK FIRST HOST
package main

import (
	"bufio"
	"bytes"
	"fmt"
	"log"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	callers          = 16 // each has an instance of every service
	services         = 64
	changesPerSecond = 200
	changingServices = 400 // each changes every 2 s, so that no server merges two changes
	serviceSize      = 10  // in the row `connections`
)

type client interface {
	register(service, host, version int)
	query(service int) []byte
}

var (
	fail  = log.Fatalf
	input = bufio.NewScanner(os.Stdin)
)

func check(err error) {
	if err != nil {
		fail("%v", err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func await(what string, done func() bool) {
	for end := time.Now().Add(time.Minute); !done(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			fail("waited a minute for %s", what)
		}
	}
}

func ready() {
	fmt.Println("ready")
	input.Scan()
}

func address(host int) string { return fmt.Sprintf("10.0.%d.%d", host/250, 1+host%250) }

func metadata(version int) string {
	return `{"preserved.register.source":"SPRING_CLOUD","version":"` + strconv.Itoa(version) + `"}`
}

// textOf returns the first text with this name in compact JSON.
func textOf(body []byte, name string) string {
	_, rest, _ := bytes.Cut(body, []byte(`"`+name+`":"`))
	value, _, _ := bytes.Cut(rest, []byte(`"`))
	return string(value)
}

func together(count int, work func(number int)) {
	var group sync.WaitGroup
	group.Add(count)
	for number := 0; number < count; number++ {
		go func(number int) {
			defer group.Done()
			work(number)
		}(number)
	}
	group.Wait()
}

// throughput returns the number of requests. Each registration changes a metadata value.
func throughput(dial func() client, queries bool, length time.Duration) int64 {
	var clients [callers]client
	together(callers, func(host int) {
		clients[host] = dial()
		for service := 0; service < services; service++ {
			clients[host].register(service, host, 0)
		}
	})
	ready()
	var requests atomic.Int64
	end := time.Now().Add(length)
	together(callers, func(host int) {
		c, turn := clients[host], 0
		for time.Now().Before(end) {
			if turn++; !queries {
				c.register(turn%services, host, turn*callers+host)
			} else if list := c.query(turn % services); bytes.Count(list, []byte(`"ip":`)) != callers {
				fail("a list is incomplete: %s", list)
			}
		}
		if last := fmt.Sprintf(`"version":"%d"`, turn*callers+host); !queries {
			await("the last registration", func() bool { return bytes.Contains(c.query(turn%services), []byte(last)) })
		}
		requests.Add(int64(turn))
	})
	return requests.Load()
}

// delay returns the 99th percentile of the milliseconds from when a change was due until the subscriber has it.
func delay(seconds, port, otherPort int) float64 {
	writer, subscriber := dialGrpc(port), dialGrpc(otherPort)
	var lock sync.Mutex
	arrivals := map[int]time.Time{} // by version; the first version of each service is its number
	arrived := func(count int) func() bool {
		return func() bool {
			lock.Lock()
			defer lock.Unlock()
			return len(arrivals) >= count
		}
	}
	subscriber.onPush = func(body []byte) {
		lock.Lock()
		defer lock.Unlock()
		if version, err := strconv.Atoi(textOf(body, "version")); err == nil && arrivals[version].IsZero() {
			arrivals[version] = time.Now()
		}
	}
	for service := 0; service < changingServices; service++ {
		subscriber.subscribe(service)
	}
	go subscriber.listen()
	for service := 0; service < changingServices; service++ {
		writer.register(service, 0, service)
	}
	await("the first lists", arrived(changingServices))
	ready()
	delays, start := make([]float64, seconds*changesPerSecond), time.Now()
	due := func(change int) time.Time { return start.Add(time.Duration(change) * time.Second / changesPerSecond) }
	for change := range delays {
		time.Sleep(time.Until(due(change)))
		writer.register(change%changingServices, 0, changingServices+change)
	}
	await("all changes", arrived(changingServices+len(delays)))
	lock.Lock()
	defer lock.Unlock()
	for change := range delays {
		delays[change] = arrivals[changingServices+change].Sub(due(change)).Seconds() * 1000
	}
	sort.Float64s(delays)
	return delays[len(delays)*99/100]
}

// connections opens them. Each registers an instance, and subscribes to its service. All have the whole list at the end.
func connections(count, port int) int {
	ready()
	var complete atomic.Int64
	for host := 0; host < count; host++ {
		c, once := dialGrpc(port), new(sync.Once)
		c.onPush = func(body []byte) {
			if bytes.Count(body, []byte(`"ip":`)) == serviceSize {
				once.Do(func() { complete.Add(1) })
			}
		}
		c.subscribe(host / serviceSize)
		c.register(host/serviceSize, host, 0)
		go c.listen()
	}
	await("all lists", func() bool { return complete.Load() == int64(count) })
	return count
}

func main() {
	number := func(place int) int { return must(strconv.Atoi(os.Args[place])) }
	size, port := number(2), number(3)
	length := time.Duration(size) * time.Second
	switch first, operation, _ := strings.Cut(os.Args[1], "-"); first {
	case "grpc":
		fmt.Println(throughput(func() client { return dialGrpc(port) }, operation == "query", length))
	case "http":
		fmt.Println(throughput(func() client { return dialHTTP(port) }, operation == "query", length))
	case "delay":
		fmt.Println(delay(size, port, number(4)))
	case "connections":
		fmt.Println(connections(size, port))
	case "instances":
		fmt.Println(instances(protocols[os.Args[4]], os.Args[5], number(6), size, endpoint{os.Args[7], port}))
	}
	input.Scan()
}
