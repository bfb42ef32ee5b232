// Package muster is a client for the service registry muster. It registers instances and renews their leases, finds the
// instances of services, also while no node responds, and picks an endpoint for each call.
//
//	client, err := muster.New(muster.Config{Nodes: []string{"http://127.0.0.1:8761"}})
//	me, err := client.Register(ctx, muster.Registration{Service: "orders", ID: "orders-1", Port: 8080})
//	me.Up()                                             // ready for calls
//	web := http.Client{Transport: client.RoundTripper(nil)}
//	response, err := web.Get("http://demo/path")        // goes to an instance of demo
//	call, err := client.Service("demo").Call(ctx)       // for other protocols: call.Endpoint.HostPort()
//	call.End(muster.Success)                            // how the call ended
//	err = client.Close(ctx)                             // drain, cancel, stop
//
// A context limits how long a call waits. The client continues its work in the background until Close.
package muster

// Version is the version of this client.
const Version = "0.8.0"
