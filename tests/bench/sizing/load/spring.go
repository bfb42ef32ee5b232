package main

import (
	"fmt"
	"net/http"
	"strings"
	"time"
)

// Program plays the Spring programs of one place. Each has a connection of its own, over which it registers, renews
// and fetches with Eureka's API.
type Program struct {
	fleet   *Fleet
	client  *Client
	dirty   int64 // Unix time in milliseconds
	hasList bool
}

func applicationPath(place int) string {
	return "/eureka/apps/" + strings.ToUpper(serviceName(serviceOf(place)))
}

// fetchAll makes each program fetch between its heartbeats.
func (f *Fleet) fetchAll() {
	for turn := 0; ; turn++ {
		f.hand(job{place: turn % plan.Instances, due: interval/2 + spread(turn, plan.Instances, interval), fetch: true})
	}
}

func (p *Program) run(jobs chan job) {
	for next := range jobs {
		switch {
		case next.replace:
			cancel(p.client, applicationPath(next.place)+"/"+p.fleet.nextGeneration(next).id(), next.due)
			p.client.disconnect()
			p.hasList = false
			p.register(next)
			p.fetch(next)
		case next.fetch:
			p.fetch(next)
		case p.fleet.places[next.place].registered:
			path := fmt.Sprintf("%s/%s?status=UP&lastDirtyTimestamp=%d",
				applicationPath(next.place), p.fleet.instanceAt(next.place).id(), p.dirty)
			if p.client.measure("heartbeat", next.due, "PUT", path, "", "") == http.StatusNotFound {
				p.register(next)
			}
		default:
			p.register(next)
		}
	}
}

func (p *Program) fetch(next job) {
	if p.hasList {
		p.client.measure("delta", next.due, "GET", "/eureka/apps/delta", eurekaHeaders, "")
	} else {
		p.hasList = p.client.measure("registry", next.due, "GET", "/eureka/apps", eurekaHeaders, "") == http.StatusOK
	}
}

func (p *Program) register(next job) {
	instance := p.fleet.instanceAt(next.place)
	p.dirty = time.Now().UnixMilli()
	body := fmt.Sprintf(`{"instance":{"instanceId":"%s","app":"%s","vipAddress":"%[2]s","secureVipAddress":"%[2]s",`+
		`"ipAddr":"%s","hostName":"%s","port":{"$":%d,"@enabled":"true"},"status":"UP",`+
		`"homePageUrl":"http://%[4]s:%[5]d/","statusPageUrl":"http://%[4]s:%[5]d/actuator/info",`+
		`"healthCheckUrl":"http://%[4]s:%[5]d/actuator/health","dataCenterInfo":{"name":"MyOwn"},`+
		`"leaseInfo":{"renewalIntervalInSecs":30,"durationInSecs":90},"lastDirtyTimestamp":%[6]d,`+
		`"metadata":{"management.port":"%[5]d","zone":"zone-%[7]d","version":"1.%[8]d.0"}}}`,
		instance.id(), serviceName(serviceOf(next.place)), p.client.from, fmt.Sprintf("host-%05d.example.net", next.place),
		p.fleet.ports[0], p.dirty, next.place/len(plan.Nodes)%3, instance.generation)
	p.fleet.sendRegistration(p.client, next, "POST", applicationPath(next.place), "Content-Type: application/json\r\n", body)
}
