package mustergrpc

import (
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"google.golang.org/grpc/credentials/insecure"

	"muster.internal/muster"
)

// Goal: calls follow a split, also where weights would not move them. Method: the new version is in another zone than the
// caller.
func TestCallsFollowASplit(t *testing.T) {
	c := newCell(t, muster.Config{Zone: "old"})
	for _, version := range []string{"old", "new"} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		c.serveOn(listener, version)
		if _, err := c.client.Register(t.Context(), muster.Registration{
			Service: c.name, ID: version, Address: "127.0.0.1", Port: listener.Addr().(*net.TCPAddr).Port, Status: muster.Up,
			Zone: version, Metadata: map[string]string{"version": version},
		}); err != nil {
			t.Fatal(err)
		}
	}
	url := os.Getenv("MUSTER_NODES") + "/v1/services/" + c.name + "/split"
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, url, strings.NewReader(`{"shares": {"new": 20}}`))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatal(response, err)
	}
	response.Body.Close()
	c.dial("", insecure.NewCredentials())
	c.reaches("old", "new")
	seen := c.count(500)
	check(t, seen["new"] >= 97 && seen["new"] <= 103 && seen["new"]+seen["old"] == 500, seen)
}
