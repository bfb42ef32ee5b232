package main

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

// About this many applications keep their list, and check its hash.
const listKeepers = 20

// Application plays the registration and the heartbeats of one Spring application. As in Netflix's client, its fetches
// have a connection of their own.
type Application struct {
	fleet      *Fleet
	instance   Instance
	dirty      int64 // Unix time in milliseconds
	registered atomic.Bool
	sentAt     atomic.Int64 // see noteSent()
}

func applicationPath(place int) string {
	return "/eureka/apps/" + strings.ToUpper(serviceName(serviceOf(place)))
}

func startOf(place int) time.Duration { return spread(place, plan.Instances, allStarted()) }

// playPlaces calls `start` for each application at the places of this process, and its result when that is replaced.
func (f *Fleet) playPlaces(start func(Instance, time.Duration) (stop func(time.Duration))) {
	stops := map[int]func(time.Duration){}
	for place := plan.Shard; place < plan.Instances; place += plan.Shards {
		stops[place] = start(f.instanceAt(place), startOf(place))
	}
	go deploy(func(next job) {
		sleepUntil(next.due)
		f.nextGeneration(next)
		if stop := stops[next.place]; stop != nil {
			go stop(next.due)
			stops[next.place] = start(f.instanceAt(next.place), next.due)
		}
	})
}

// startFetchers plays the second connection of each application. It returns the check of the lists that are kept.
func startFetchers() func() map[string]int {
	fleet := &Fleet{places: make([]Place, plan.Instances)}
	keepers := make([]atomic.Pointer[Fetcher], plan.Instances)
	fleet.playPlaces(func(instance Instance, due time.Duration) func(time.Duration) {
		place := int(instance.place)
		fetcher := &Fetcher{isReplacement: instance.generation > 0,
			keepsList: place*scatteringPrime%plan.Instances < listKeepers}
		if fetcher.keepsList {
			keepers[place].Store(fetcher)
		}
		supervisor := supervise(place, due, fetcher.fetch)
		return func(time.Duration) { supervisor.stop(func(*Client) {}) }
	})
	return func() map[string]int {
		wrong := 0
		for place := range keepers {
			if fetcher := keepers[place].Load(); fetcher != nil {
				fetcher.Lock()
				wrong += fetcher.list.wrongEntries(fleet)
				fetcher.Unlock()
			}
		}
		return map[string]int{"eureka": wrong}
	}
}

func (f *Fleet) startApplication(instance Instance, due time.Duration) (stop func(time.Duration)) {
	application := &Application{fleet: f, instance: instance, dirty: begin.Add(due).UnixMilli()}
	supervisor := supervise(int(instance.place), due, application.renew)
	return func(due time.Duration) {
		supervisor.stop(func(client *Client) {
			application.dirty = time.Now().UnixMilli()
			application.register(client, due, "DOWN")
			cancel(client, application.path(), due)
		})
	}
}

func (a *Application) path() string {
	return applicationPath(int(a.instance.place)) + "/" + a.instance.id()
}

func (a *Application) renew(client *Client, due time.Duration) {
	path := fmt.Sprintf("%s?status=UP&lastDirtyTimestamp=%d", a.path(), a.dirty)
	headers := ""
	if plan.WatchOnly { // beside deltas, their bytes do not matter
		headers = "Accept: application/json\r\nContent-Type: application/json\r\n" +
			"Accept-Encoding: gzip, x-gzip, deflate\r\n" + javaHeaders
	}
	if !a.registered.Load() || client.measure("heartbeat", due, "PUT", path, headers, "").status == http.StatusNotFound {
		a.register(client, due, "UP")
	}
	noteSent(&a.sentAt, client, due)
}

func (a *Application) register(client *Client, due time.Duration, status string) {
	place := int(a.instance.place)
	body := fmt.Sprintf(`{"instance":{"instanceId":"%s","app":"%s","vipAddress":"%[2]s","secureVipAddress":"%[2]s",`+
		`"ipAddr":"%s","hostName":"%s","port":{"$":%d,"@enabled":"true"},"status":"%[9]s",`+
		`"homePageUrl":"http://%[4]s:%[5]d/","statusPageUrl":"http://%[4]s:%[5]d/actuator/info",`+
		`"healthCheckUrl":"http://%[4]s:%[5]d/actuator/health","dataCenterInfo":{"name":"MyOwn"},`+
		`"leaseInfo":{"renewalIntervalInSecs":30,"durationInSecs":90},"lastDirtyTimestamp":%[6]d,`+
		`"metadata":{"management.port":"%[5]d","zone":"zone-%[7]d","version":"1.%[8]d.0"}}}`,
		a.instance.id(), serviceName(serviceOf(place)), client.from, fmt.Sprintf("host-%05d.example.net", place),
		a.fleet.ports[0], a.dirty, place/len(plan.Nodes)%3, a.instance.generation, status)
	next := job{place: place, due: due}
	if sendRegistration(client, next, "POST", applicationPath(place), "Content-Type: application/json\r\n", body) {
		a.registered.Store(true)
	}
}
