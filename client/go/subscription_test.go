package muster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
)

// Goal: a callback gets the first list and each change, skips to the newest list if it is slow, and survives a panic.
// Method: the callback waits for the test, which changes the list meanwhile.
func TestOnChange(t *testing.T) {
	logged := make(chan string, 1)
	client, _, _ := testClient(t, func(c *Config) {
		c.Logf = func(format string, arguments ...any) { logged <- fmt.Sprintf(format, arguments...) }
	}, script{"GET /v1/services/s": responds(200, listOf("a")), "GET /v1/peers": responds(200, `{"nodes": []}`)}.respond)
	lists, goOn := make(chan string), make(chan bool)
	stop, err := client.OnChange("S", func(list *List) {
		lists <- idsOf(list)
		if !<-goOn {
			panic("a bug")
		}
	})
	equal(t, "error", err, nil)
	equal(t, "the first list", <-lists, "a")
	finder := client.allFinders()["s"]
	<-finder.ready
	change := func(ids ...string) {
		endpoints, _ := endpointsOf([]byte(listOf(ids...)))
		finder.mu.Lock()
		defer finder.mu.Unlock()
		finder.view.accept(endpoints, 0)
	}
	change("a", "b")
	change("a", "b", "c")
	goOn <- false
	equal(t, "the panic is logged", strings.Contains(<-logged, "a bug"), true)
	equal(t, "the newest list", <-lists, "a b c")
	change("a", "b", "c=DOWN")
	goOn <- true
	equal(t, "another status", <-lists, "a b c")
	change("a")
	stop()
	goOn <- true
	equal(t, "subscribers", len(finder.view.subscribers), 0)
}

// Goal: a subscription keeps its service, and wrong ones are errors. Method: a service without instances, which the client
// would drop first.
func TestLimitsOfSubscriptions(t *testing.T) {
	client, clock, _ := testClient(t, func(c *Config) { c.Logf = func(string, ...any) {} }, silent)
	subscribe := func(service string, callback func(*List)) error {
		_, err := client.OnChange(service, callback)
		return err
	}
	callback := func(*List) { t.Error("there is no list") }
	equal(t, "a wrong name", errors.Is(subscribe("a/b", callback), ErrInvalid), true)
	equal(t, "no callback", errors.Is(subscribe("s", nil), ErrInvalid), true)
	for n := 0; n < subscriptionsMax; n++ {
		equal(t, "error", subscribe("s", callback), nil)
	}
	equal(t, "one more", errors.Is(subscribe("s", callback), ErrLimit), true)
	clock.advance(unusedAfter)
	client.mu.Lock()
	equal(t, "dropped", client.makeRoom(), false)
	client.mu.Unlock()
	equal(t, "close", client.Close(context.Background()), nil)
	equal(t, "closed", errors.Is(subscribe("s", callback), ErrClosed), true)
}

// Goal: MUSTER_CACHE_DIR is the default of CacheDir. Method: both.
func TestTheCacheFolderOfTheEnvironment(t *testing.T) {
	t.Setenv("MUSTER_CACHE_DIR", "of-the-environment")
	for given, wanted := range map[string]string{"": "of-the-environment", "own": "own"} {
		config, err := Config{CacheDir: given}.complete()
		equal(t, fmt.Sprint(err), config.CacheDir, wanted)
	}
}
