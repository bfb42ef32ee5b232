// Command gokit uses go-kit's Consul module. It follows the service `orders`, and prints each new list of instances.
// A line `+ HOST PORT` on its input registers an instance, and `- HOST PORT` deregisters it.
package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/go-kit/kit/sd"
	"github.com/go-kit/kit/sd/consul"
	"github.com/go-kit/log"
	"github.com/hashicorp/consul/api"
)

func main() {
	connection, err := api.NewClient(api.DefaultConfig())
	if err != nil {
		panic(err)
	}
	client, logger := consul.NewClient(connection), log.NewLogfmtLogger(os.Stderr)
	events := make(chan sd.Event)
	go func() {
		for event := range events {
			// After an error, go-kit's balancers keep their endpoints.
			if event.Err == nil {
				fmt.Println(strings.Join(event.Instances, " "))
			}
		}
	}()
	consul.NewInstancer(client, logger, "orders", nil, true).Register(events)
	for {
		var sign, host string
		var port int
		if _, err := fmt.Scan(&sign, &host, &port); err != nil {
			return
		}
		check := &api.AgentServiceCheck{HTTP: fmt.Sprintf("http://%s:%d/health", host, port), Interval: "10s", Timeout: "1s"}
		registrar := consul.NewRegistrar(client, &api.AgentServiceRegistration{
			ID: "orders-" + host, Name: "orders", Address: host, Port: port, Check: check}, logger)
		if sign == "+" {
			registrar.Register()
		} else {
			registrar.Deregister()
		}
	}
}
