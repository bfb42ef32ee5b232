package muster_test

import (
	"context"
	"log"
	"net"
	"net/http"
	"time"

	"muster.internal/muster"
)

func Example() {
	ctx := context.Background()
	client, err := muster.New(muster.Config{Nodes: []string{"http://127.0.0.1:8761"}})
	if err != nil {
		log.Fatal(err)
	}
	client.CloseOnSIGTERM(nil) // on SIGTERM: drains, cancels, and ends the program

	me, err := client.Register(ctx, muster.Registration{Service: "orders", ID: "orders-1", Port: 8080})
	if err != nil {
		log.Fatal(err) // the request is invalid; it is not an error if the registry is down
	}
	me.Up() // ready for calls

	web := http.Client{Transport: client.RoundTripper(nil), Timeout: 2 * time.Second}
	response, err := web.Get("http://demo/today") // goes to an instance of demo
	if err != nil {
		log.Fatal(err)
	}
	response.Body.Close()
}

// On SIGTERM the instance is drained while it still serves. Then the server finishes its open requests.
func ExampleClient_NotifyContext() {
	client, err := muster.New(muster.Config{})
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := client.NotifyContext(context.Background())
	defer stop()
	server := &http.Server{Addr: ":8080"}
	go func() { log.Print(server.ListenAndServe()) }()
	if _, err := client.Register(ctx, muster.Registration{Service: "orders", ID: "orders-1", Port: 8080, Status: muster.Up}); err != nil {
		log.Fatal(err)
	}
	<-ctx.Done()
	if err := server.Shutdown(context.Background()); err != nil {
		log.Print(err)
	}
}

// Connects to an instance that is not busy, and reports how the call ended.
func ExampleService_Call() {
	ctx := context.Background()
	client, err := muster.New(muster.Config{})
	if err != nil {
		log.Fatal(err)
	}
	call, err := client.Service("demo").Call(ctx, muster.Use(muster.LeastActive))
	if err != nil {
		log.Fatal(err)
	}
	defer call.End(muster.Cancelled) // only the first outcome counts
	connection, err := net.DialTimeout("tcp", call.Endpoint.HostPort(), time.Second)
	if err == nil {
		_, err = connection.Write([]byte("hello"))
		connection.Close()
	}
	call.End(muster.OutcomeOf(err))
}

// Sends all requests of a user to the same instance, which can keep the data of this user in memory.
func ExampleWithOptions() {
	client, err := muster.New(muster.Config{})
	if err != nil {
		log.Fatal(err)
	}
	web := http.Client{Transport: client.RoundTripper(nil)}
	ctx := muster.WithOptions(context.Background(), muster.Key("user-7"))
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://demo/cart", nil)
	if err != nil {
		log.Fatal(err)
	}
	response, err := web.Do(request)
	if err != nil {
		log.Fatal(err)
	}
	response.Body.Close()
}

// Registers with a lease of 15 seconds, and cancels the registration.
func ExampleHandle_Cancel() {
	ctx := context.Background()
	client, err := muster.New(muster.Config{})
	if err != nil {
		log.Fatal(err)
	}
	me, err := client.Register(ctx, muster.Registration{
		Service: "orders", ID: "orders-1", Port: 8080, Status: muster.Up,
		Metadata: map[string]string{"weight": "50"}, LeaseInterval: 5 * time.Second, LeaseDuration: 15 * time.Second,
	})
	if err != nil {
		log.Fatal(err)
	}
	if err := me.Cancel(ctx, 6*time.Second); err != nil {
		log.Print(err)
	}
	if err := client.Close(ctx); err != nil {
		log.Print(err)
	}
}

// Lists the instances of a service, and checks how current the list is.
func ExampleService_Find() {
	client, err := muster.New(muster.Config{})
	if err != nil {
		log.Fatal(err)
	}
	list, err := client.Service("demo").Find(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	if list.State != muster.Fresh {
		log.Printf("the list is %s, its age %v", list.State, list.Age)
	}
	for _, one := range list.Endpoints {
		log.Print(one.ID, " ", one.Status, " ", one.HostPort())
	}
}
