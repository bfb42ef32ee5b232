// Serves on port 8080, and registers with fargo. The arguments are a node's URL, the service and the id.
package main

import (
	"log"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/hudl/fargo"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	listener, err := net.Listen("tcp", ":8080")
	check(err)
	go func() { check(http.Serve(listener, nil)) }()
	host, err := os.Hostname()
	check(err)
	addresses, err := net.LookupHost(host)
	check(err)
	instance := &fargo.Instance{
		App: os.Args[2], VipAddress: os.Args[2], InstanceId: os.Args[3], HostName: addresses[0], IPAddr: addresses[0],
		Port: 8080, PortEnabled: true, Status: fargo.UP, DataCenterInfo: fargo.DataCenterInfo{Name: fargo.MyOwn},
	}
	connection := fargo.NewConn(os.Args[1] + "/eureka")
	check(connection.RegisterInstance(instance))
	for range time.Tick(30 * time.Second) {
		check(connection.HeartBeatInstance(instance))
	}
}
