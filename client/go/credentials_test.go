package muster

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// Goal: the token stays out of logs. Method: the test prints a Config and a Client in each format, and searches the output.
func TestPrintingHidesTheToken(t *testing.T) {
	config := Config{Token: "muster_abc"}
	client, _, _ := testClient(t, func(c *Config) { c.Token = config.Token }, nil)
	for _, format := range []string{"%v", "%+v", "%#v"} {
		equal(t, format, strings.Contains(fmt.Sprintf(format+format, config, client), "muster_abc"), false)
	}
}

// Goal: the token goes to nodes only. Method: an instance responds with the header that it has received.
func TestInstancesGetNoToken(t *testing.T) {
	t.Setenv("MUSTER_TOKEN", "muster_abc")
	service := newOrders(t, &http.Transport{}, serve(t, func(response http.ResponseWriter, request *http.Request) {
		fmt.Fprint(response, request.Header.Get("Authorization"))
	}))
	equal(t, "response", service.send("GET", "http://orders/", ""), "200 ")
}
