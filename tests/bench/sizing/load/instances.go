package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// Each service of a rolling deployment replaces this many instances a second. A faster deployment has more services.
const replacementsPerService = 10

// Multiples of scatteringPrime visit each place once, in an order that defeats the CPU's caches.
const scatteringPrime = 2654435761

// A large fleet sends in steps, since a wake-up costs this program more than a request. The wait counts as delay.
const largeFleetStep = 5 * time.Millisecond

// Place is where one instance after another runs. Place N is on host N % Connections.
// The places of a service are neighbours.
type Place struct {
	generation atomic.Int64 // how often its instance was replaced
	replacedAt atomic.Int64 // when the last replacement was due
	registered bool
	renewPath  string
	sentAt     atomic.Int64 // see noteSent()
}

// Instance identifies one instance.
type Instance struct{ place, generation int32 }

type job struct {
	place   int
	due     time.Duration
	replace bool
}

// Fleet has the instances. Those of a host share one connection.
type Fleet struct {
	places []Place
	hosts  []chan job
	ports  []int
	probed sync.Map // the endpoints to which a node has connected since their instance started
}

func serviceOf(place int) int { return place * plan.Services / plan.Instances }

// firstPlace returns the first place of a service. That of the next service is its end.
func firstPlace(service int) int { return (service*plan.Instances + plan.Services - 1) / plan.Services }

func serviceName(service int) string { return fmt.Sprintf("service-%04d", service) }

// id has a part that looks random, as the name of a pod has. Otherwise lists would compress too well.
func (i Instance) id() string {
	return fmt.Sprintf("%d.%d.%08x", i.place, i.generation, uint32(i.place+i.generation<<24)*2654435761)
}

func (i Instance) path() string {
	return "/v1/services/" + serviceName(serviceOf(int(i.place))) + "/instances/" + i.id()
}

func (f *Fleet) instanceAt(place int) Instance {
	return Instance{int32(place), int32(f.places[place].generation.Load())}
}

func (f *Fleet) endpointOf(place int) string {
	if len(f.ports) == 0 {
		return ""
	}
	return fmt.Sprintf("%s:%d", addressOf(place%plan.Connections), f.ports[place/plan.Connections])
}

func startFleet() *Fleet {
	fleet := &Fleet{places: make([]Place, plan.Instances)}
	for !plan.Large && len(fleet.ports)*plan.Connections < plan.Instances {
		fleet.ports = append(fleet.ports, fleet.acceptProbes())
	}
	if plan.Spring {
		fleet.playPlaces(fleet.startApplication)
		return fleet
	}
	for host := 0; host < plan.Connections; host++ {
		jobs := make(chan job, 10*(1+plan.Instances/plan.Connections))
		fleet.hosts = append(fleet.hosts, jobs)
		go fleet.runHost(newClient("instance", host), jobs)
	}
	go fleet.renewAll()
	go deploy(fleet.hand)
	return fleet
}

// followFleet follows the schedule of the deployment, and sends no requests. Watchers compare their lists with it.
func followFleet() *Fleet {
	fleet := &Fleet{places: make([]Place, plan.Instances)}
	go deploy(func(next job) {
		sleepUntil(next.due - time.Second) // before any watcher can hear of it
		fleet.places[next.place].advance(next.due)
	})
	return fleet
}

func (p *Place) advance(due time.Duration) {
	p.replacedAt.Store(int64(due))
	p.generation.Add(1)
}

// noteSent counts the instances that have sent nothing for a whole lease. No node is to blame if these leases end.
// `sentAt` is when the instance last wrote a request to a socket.
func noteSent(sentAt *atomic.Int64, client *Client, began time.Duration) {
	if client.sentAt < began {
		return
	}
	if before := time.Duration(sentAt.Swap(int64(client.sentAt))); before > 0 && client.sentAt-before > 3*interval {
		tally.add("silent_for_a_lease", before+3*interval, 1)
	}
}

// acceptProbes opens a port on all addresses of loopback, and returns its number.
func (f *Fleet) acceptProbes() int {
	config := net.ListenConfig{KeepAlive: -1, Control: func(_, _ string, socket syscall.RawConn) (err error) {
		socket.Control(func(descriptor uintptr) { err = syscall.BindToDevice(int(descriptor), "lo") })
		return err
	}}
	listener, err := config.Listen(context.Background(), "tcp4", ":0")
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for {
			probe, err := listener.Accept()
			if err != nil {
				log.Fatal(err)
			}
			f.probed.Store(probe.LocalAddr().String(), true)
			go func() { // a port that closes first counts as a proxy without a server
				probe.Read(make([]byte, 1))
				probe.Close()
			}()
		}
	}()
	return listener.Addr().(*net.TCPAddr).Port
}

// hand gives a job to its host when it is due. How late that happens is the fault of this program, not of a node.
func (f *Fleet) hand(next job) {
	if plan.Large {
		sleepUntil(next.due.Truncate(largeFleetStep) + largeFleetStep)
	}
	sleepUntil(next.due)
	tally.delay("lateness", next.due)
	f.hosts[next.place%plan.Connections] <- next
}

func (f *Fleet) renewAll() {
	for turn := 0; ; turn++ {
		if turn%plan.Instances%startIntervals() > turn/plan.Instances {
			continue // it has not started yet
		}
		place := turn
		if plan.Large {
			place *= scatteringPrime
		}
		f.hand(job{place: place % plan.Instances, due: spread(turn, plan.Instances, interval)})
	}
}

// deploy replaces the instances of a few services at a time, one after another.
func deploy(replace func(job)) {
	lanes := int(math.Ceil(plan.ReplacementsPerSecond / replacementsPerService))
	for turn := 0; ; turn++ {
		due := allStarted() + seconds(float64(turn)/plan.ReplacementsPerSecond)
		if due >= end() {
			return
		}
		place := turn%lanes*plan.Instances/lanes + turn/lanes
		if plan.Large {
			place = turn * scatteringPrime
		}
		replace(job{place: place % plan.Instances, due: due, replace: true})
	}
}

func (f *Fleet) runHost(client *Client, jobs chan job) {
	for next := range jobs {
		began := now()
		switch {
		case next.replace:
			f.replace(client, next)
		case f.places[next.place].registered:
			path := f.places[next.place].renewPath
			if client.measure("heartbeat", next.due, "PUT", path, "", "").status == http.StatusNotFound {
				f.register(client, next)
			}
		default:
			f.register(client, next)
		}
		noteSent(&f.places[next.place].sentAt, client, began)
	}
}

// replace registers the next instance of a place, and cancels the one before.
func (f *Fleet) replace(client *Client, next job) {
	old := f.nextGeneration(next)
	f.register(client, next)
	cancel(client, old.path(), next.due)
}

// nextGeneration gives a place its next instance, and returns the one before.
func (f *Fleet) nextGeneration(next job) Instance {
	old := f.instanceAt(next.place)
	f.places[next.place].advance(next.due)
	f.probed.Delete(f.endpointOf(next.place))
	return old
}

func cancel(client *Client, path string, due time.Duration) {
	client.measure("cancel", due, "DELETE", path, "", "")
}

// register sends the fields that Spring's client sends, or fewer for a large fleet.
func (f *Fleet) register(client *Client, next job) {
	instance, host := f.instanceAt(next.place), next.place%plan.Connections
	f.places[next.place].renewPath = instance.path() + "/renew"
	if plan.Large {
		// Nodes do not probe an address that is not the caller's.
		body := fmt.Sprintf(`{"address":"%s","port":%d,"zone":"zone-%d","metadata":{"version":"1.%d.0","sent":"%d"}}`,
			addressOf(plan.Connections+next.place), 1000+instance.generation, next.place%3, instance.generation,
			next.due.Microseconds())
		f.places[next.place].registered = sendRegistration(client, next, "PUT", instance.path(), "", body)
		return
	}
	name, port := fmt.Sprintf("host-%05d.example.net", host), f.ports[next.place/plan.Connections]
	body := fmt.Sprintf(`{"address":"%s","host_name":"%s","port":%d,"incarnation":%d,`+
		`"home_page_url":"http://%[2]s:%[3]d/",`+
		`"status_page_url":"http://%[2]s:%[3]d/actuator/info","health_check_url":"http://%[2]s:%[3]d/actuator/health",`+
		`"metadata":{"management.port":"%[3]d","zone":"zone-%[5]d","version":"1.%[6]d.0"}}`,
		client.from, name, port, time.Now().UnixMilli(), host/len(plan.Nodes)%3, instance.generation)
	f.places[next.place].registered = sendRegistration(client, next, "PUT", instance.path(), "", body)
}

func sendRegistration(client *Client, next job, method, path, headers, body string) (isAccepted bool) {
	tally.registering(next.place)
	if isAccepted = client.measure("registration", next.due, method, path, headers, body).status/100 == 2; isAccepted {
		tally.registered(next.place)
	}
	return isAccepted
}
