package main

import "time"

const eurekaHeaders = "Accept: application/json\r\nAccept-Encoding: gzip\r\nUser-Agent: Apache-HttpClient/5\r\n"

// startEurekaClients starts clients that fetch the registry once, and then deltas. They do not unpack what they get.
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
	for name, path := "registry", "/eureka/apps"; due < end(); due += period {
		sleepUntil(due)
		if client.measure(name, due, "GET", path, eurekaHeaders, "") == 200 {
			name, path = "delta", "/eureka/apps/delta"
		}
	}
}
