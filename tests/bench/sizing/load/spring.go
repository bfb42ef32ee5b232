package main

import (
	"fmt"
	"math/rand"
	"net/http"
	"strings"
	"time"
)

// Program plays the Spring programs of one place. Each registers and renews over a connection of its own, and fetches
// over a second one, as Netflix's client does.
type Program struct {
	fleet  *Fleet
	client *Client
	dirty  int64 // Unix time in milliseconds
}

func applicationPath(place int) string {
	return "/eureka/apps/" + strings.ToUpper(serviceName(serviceOf(place)))
}

// startFetchers plays the second connection of each program.
func startFetchers() {
	fleet := &Fleet{}
	for place := 0; place < plan.Instances; place++ {
		fleet.hosts = append(fleet.hosts, make(chan job, 10))
		go runFetcher(newClient("eureka", place), spread(place, plan.Instances, interval), fleet.hosts[place])
	}
	go deploy(fleet.hand)
}

// runFetcher fetches the list when its program starts. Like Netflix's client, it then waits for one interval after the
// end of each fetch.
func runFetcher(client *Client, due time.Duration, replacements chan job) {
	for hasList := false; ; due = now() + interval {
		select {
		case next := <-replacements:
			client.disconnect()
			hasList, due = false, next.due
		case <-time.After(due - now()):
		}
		// Netflix's client connects anew about every 20 minutes. A run is shorter, so it does that at random.
		if rand.Intn(int(20*time.Minute/interval)) == 0 {
			client.disconnect()
		}
		if hasList {
			client.fetchDelta(due)
		} else {
			hasList = client.fetchRegistry(due)
			if due <= interval {
				client.backdateLastRepair()
			}
		}
	}
}

func (p *Program) run(jobs chan job) {
	for next := range jobs {
		began := now()
		switch {
		case next.replace:
			p.register(next, "DOWN")
			cancel(p.client, applicationPath(next.place)+"/"+p.fleet.nextGeneration(next).id(), next.due)
			p.client.disconnect()
			p.register(next, "UP")
		case p.fleet.places[next.place].registered:
			path := fmt.Sprintf("%s/%s?status=UP&lastDirtyTimestamp=%d",
				applicationPath(next.place), p.fleet.instanceAt(next.place).id(), p.dirty)
			if p.client.measure("heartbeat", next.due, "PUT", path, "", "") == http.StatusNotFound {
				p.register(next, "UP")
			}
		default:
			p.register(next, "UP")
		}
		p.fleet.places[next.place].noteSent(p.client, began)
	}
}

func (p *Program) register(next job, status string) {
	instance := p.fleet.instanceAt(next.place)
	p.dirty = time.Now().UnixMilli()
	body := fmt.Sprintf(`{"instance":{"instanceId":"%s","app":"%s","vipAddress":"%[2]s","secureVipAddress":"%[2]s",`+
		`"ipAddr":"%s","hostName":"%s","port":{"$":%d,"@enabled":"true"},"status":"%[9]s",`+
		`"homePageUrl":"http://%[4]s:%[5]d/","statusPageUrl":"http://%[4]s:%[5]d/actuator/info",`+
		`"healthCheckUrl":"http://%[4]s:%[5]d/actuator/health","dataCenterInfo":{"name":"MyOwn"},`+
		`"leaseInfo":{"renewalIntervalInSecs":30,"durationInSecs":90},"lastDirtyTimestamp":%[6]d,`+
		`"metadata":{"management.port":"%[5]d","zone":"zone-%[7]d","version":"1.%[8]d.0"}}}`,
		instance.id(), serviceName(serviceOf(next.place)), p.client.from, fmt.Sprintf("host-%05d.example.net", next.place),
		p.fleet.ports[0], p.dirty, next.place/len(plan.Nodes)%3, instance.generation, status)
	p.fleet.sendRegistration(p.client, next, "POST", applicationPath(next.place), "Content-Type: application/json\r\n", body)
}
