package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

const (
	fleetServices = 50 // as in ../registries/trial.py
	instancePort  = 8080
	registering   = 4 // instances at the same time
)

// An instance acts like a Spring application with the default settings of its registry's client. It has an address
// of its own, from which it calls, and an open port there.
type instance struct {
	number  int
	address string
	server  endpoint
}

// An endpoint is where a registry listens.
type endpoint struct {
	host string
	port int
}

// A protocol registers the instance, and returns what it must repeat to stay registered, and how often.
type protocol func(instance) (renew func(), interval time.Duration)

var protocols = map[string]protocol{"Eureka": withEureka, "Nacos": withNacos, "Consul": withConsul}

func (i instance) service() int { return i.number % fleetServices }

func (i instance) dialer() *net.Dialer {
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(i.address)}}
}

func (i instance) send(over *http.Transport, method, path, body string) {
	target := fmt.Sprint("http://", i.server.host, ":", i.server.port, path)
	request := must(http.NewRequest(method, target, strings.NewReader(body)))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Accept", "application/json")
	response := must(over.RoundTrip(request))
	text := must(io.ReadAll(response.Body))
	check(response.Body.Close())
	if response.StatusCode/100 != 2 {
		fail("%s %s got %s: %s", method, path, response.Status, text)
	}
}

func withEureka(i instance) (func(), time.Duration) {
	kept := &http.Transport{DialContext: i.dialer().DialContext}
	name, dirty := fmt.Sprint("service-", i.service()), time.Now().UnixMilli()
	id, path := fmt.Sprint(i.address, ":", name, ":", instancePort), "/eureka/apps/"+strings.ToUpper(name)
	i.send(kept, "POST", path, fmt.Sprintf(`{"instance":{"instanceId":%[1]q,"app":%[2]q,"ipAddr":%[3]q,"hostName":%[3]q,`+
		`"homePageUrl":"http://%[3]s:%[4]d/","statusPageUrl":"http://%[3]s:%[4]d/actuator/info",`+
		`"healthCheckUrl":"http://%[3]s:%[4]d/actuator/health","vipAddress":%[5]q,"secureVipAddress":%[5]q,`+
		`"dataCenterInfo":{"@class":"com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo","name":"MyOwn"},`+
		`"status":"UP","leaseInfo":{"renewalIntervalInSecs":30,"durationInSecs":90},"lastDirtyTimestamp":%[6]d,`+
		`"port":{"$":%[4]d,"@enabled":"true"},"securePort":{"$":443,"@enabled":"false"},`+
		`"metadata":{"management.port":"%[4]d"}}}`, id, strings.ToUpper(name), i.address, instancePort, name, dirty))
	heartbeat := fmt.Sprint(path, "/", id, "?status=UP&lastDirtyTimestamp=", dirty)
	return func() { i.send(kept, "PUT", heartbeat, "") }, 30 * time.Second
}

func withNacos(i instance) (func(), time.Duration) {
	c := dialGrpcWith(i.dialer(), i.server.host, i.server.port)
	c.registerAt(i.service(), i.address, 0)
	return func() { c.call("HealthCheckRequest", `{"headers":{},"module":"internal"}`) }, 5 * time.Second
}

// withConsul has nothing to repeat, because the registry calls the instance.
func withConsul(i instance) (func(), time.Duration) {
	once := &http.Transport{DialContext: i.dialer().DialContext, DisableKeepAlives: true}
	i.send(once, "PUT", "/v1/agent/service/register", fmt.Sprintf(
		`{"ID":"service-%[1]d-%[2]d","Name":"service-%[1]d","Address":%[3]q,"Port":%[4]d,"Meta":{"secure":"false"},`+
			`"Check":{"HTTP":"http://%[3]s:%[4]d/actuator/health","Interval":"10s"}}`,
		i.service(), i.number, i.address, instancePort))
	return nil, 0
}

func healthy(response http.ResponseWriter, _ *http.Request) { fmt.Fprint(response, `{"status":"UP"}`) }

// run registers the instance, and keeps it alive in the background. Instances spread their renewals over the interval.
func (i instance) run(register protocol) {
	listener := must(net.Listen("tcp", fmt.Sprint(i.address, ":", instancePort)))
	go func() { check(http.Serve(listener, http.HandlerFunc(healthy))) }()
	renew, interval := register(i)
	if renew == nil {
		return
	}
	go func() {
		time.Sleep(interval * time.Duration(1+i.number%100) / 100)
		for ticker := time.NewTicker(interval); ; <-ticker.C {
			renew()
		}
	}()
}

// instances returns when all have registered. Their addresses begin with `network`, such as "127.1".
func instances(register protocol, network string, first, count int, server endpoint) int {
	together(registering, func(turn int) {
		for number := first + turn; number < first+count; number += registering {
			instance{number, fmt.Sprintf("%s.%d.%d", network, number/250, 1+number%250), server}.run(register)
		}
	})
	return count
}
