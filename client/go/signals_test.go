package muster

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

// Goal: SIGTERM ends the program only when its last client is closed. Method: a program with two clients gets SIGTERM. The node
// responds to the second cancel only after the first client is closed.
func TestTheLastClientRaisesTheSignal(t *testing.T) {
	const childVariable = "MUSTER_TEST_TWO_CLIENTS"
	if os.Getenv(childVariable) != "" {
		twoClients(t)
	}
	child := exec.Command(os.Args[0], "-test.run=^TestTheLastClientRaisesTheSignal$")
	child.Env = append(os.Environ(), childVariable+"=yes")
	said, err := child.CombinedOutput()
	if !strings.Contains(string(said), "cancelled a\ncancelled b\n") {
		t.Errorf("it said %s", said)
	}
	equal(t, "ended by", err, "signal: terminated")
}

// Goal: the program's own shutdown begins after the drain, and nothing ends it early. Method: a program with a server
// gets SIGTERM. Its node asks this server before it accepts the cancel. A second client closes on SIGTERM, too.
func TestTheProgramShutsDownAfterTheDrain(t *testing.T) {
	const childVariable = "MUSTER_TEST_OWN_SHUTDOWN"
	if os.Getenv(childVariable) == "" {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), childVariable+"=yes")
		said, err := child.CombinedOutput()
		equal(t, string(said), strings.Contains(string(said), "serves during the cancel: true\nshut down\n"), true)
		equal(t, "exit", err, nil)
		return
	}
	server, rules := httptest.NewServer(http.HandlerFunc(echo)), healthy()
	rules["DELETE "] = func() (int, string, map[string]string) {
		_, err := server.Client().Head(server.URL)
		fmt.Println("serves during the cancel:", err == nil)
		return 204, "", nil
	}
	client, _, _ := testClient(t, func(c *Config) { c.Drain = -1 }, rules.respond)
	other, _, _ := testClient(t, nil, silent)
	other.CloseOnSIGTERM(nil)
	ctx, stop := client.NotifyContext(context.Background())
	if _, err := client.Register(ctx, Registration{Service: "s", ID: "a", Address: "10.0.0.1"}); err != nil {
		t.Fatal(err)
	}
	equal(t, "signal", syscall.Kill(os.Getpid(), syscall.SIGTERM), nil)
	<-ctx.Done()
	stop()
	for openClients() > 0 {
		runtime.Gosched()
	}
	_, err := client.Service("new").Find(context.Background())
	equal(t, "the shutdown finds services", err, nil)
	server.Close()
	fmt.Println("shut down")
}

// Goal: SIGTERM does what it did before, once Close has undone a call without a function, and stop one with a function.
// Method: a program does both, and gets the signal.
func TestCloseGivesTheSignalBack(t *testing.T) {
	const childVariable = "MUSTER_TEST_CLOSED_CLIENT"
	if os.Getenv(childVariable) == "" {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), childVariable+"=yes")
		equal(t, "ended by", child.Run(), "signal: terminated")
		return
	}
	client, _, _ := testClient(t, nil, silent)
	client.CloseOnSIGTERM(nil)
	stop := client.CloseOnSIGTERM(func() { os.Exit(3) })
	stop()
	equal(t, "close", client.Close(context.Background()), nil)
	for openClients() > 0 {
		runtime.Gosched()
	}
	equal(t, "signal", syscall.Kill(os.Getpid(), syscall.SIGTERM), nil)
	select {}
}

// Goal: the program's shutdown runs although the client was closed before the signal. Method: a program registers,
// closes its client, and gets the signal. A call without a function must not end it first.
func TestTheFunctionRunsAfterClose(t *testing.T) {
	const childVariable = "MUSTER_TEST_FUNCTION_AFTER_CLOSE"
	if os.Getenv(childVariable) == "" {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), childVariable+"=yes")
		said, err := child.CombinedOutput()
		equal(t, string(said), strings.Contains(string(said), "shut down\n"), true)
		equal(t, "exit", err, nil)
		return
	}
	client, _, _ := testClient(t, func(c *Config) { c.Drain = -1 }, healthy().respond)
	if _, err := client.Register(context.Background(), Registration{Service: "s", ID: "a", Address: "10.0.0.1"}); err != nil {
		t.Fatal(err)
	}
	stopping := make(chan struct{})
	client.CloseOnSIGTERM(nil)
	client.CloseOnSIGTERM(func() { close(stopping) })
	equal(t, "close", client.Close(context.Background()), nil)
	equal(t, "signal", syscall.Kill(os.Getpid(), syscall.SIGTERM), nil)
	<-stopping
	for openClients() > 0 {
		runtime.Gosched()
	}
	fmt.Println("shut down")
}

// Goal: the function of a closed client does not end the program while the client that has replaced it still drains.
func TestTheFunctionOfAClosedClientWaitsForOtherDrains(t *testing.T) {
	const childVariable = "MUSTER_TEST_REPLACED_CLIENT"
	if os.Getenv(childVariable) == "" {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), childVariable+"=yes")
		said, _ := child.CombinedOutput()
		equal(t, string(said), strings.Contains(string(said), "cancelled\nshut down\n"), true)
		return
	}
	stopping, rules := make(chan struct{}), healthy()
	rules["DELETE "] = func() (int, string, map[string]string) {
		fmt.Println("cancelled")
		return 204, "", nil
	}
	old, _, _ := testClient(t, nil, silent)
	old.CloseOnSIGTERM(func() { close(stopping) })
	equal(t, "close", old.Close(context.Background()), nil)
	client, _, _ := testClient(t, func(c *Config) { c.Drain = -1 }, rules.respond)
	client.CloseOnSIGTERM(func() {})
	if _, err := client.Register(context.Background(), Registration{Service: "s", ID: "a", Address: "10.0.0.1"}); err != nil {
		t.Fatal(err)
	}
	equal(t, "signal", syscall.Kill(os.Getpid(), syscall.SIGTERM), nil)
	<-stopping
	fmt.Println("shut down")
}

// twoClients does not return.
func twoClients(t *testing.T) {
	for _, name := range []string{"a", "b"} {
		name, rules := name, healthy()
		rules["DELETE "] = func() (int, string, map[string]string) {
			for name == "b" && openClients() > 1 {
				runtime.Gosched()
			}
			fmt.Println("cancelled " + name)
			return 204, "", nil
		}
		client, _, _ := testClient(t, func(c *Config) { c.Drain = -1 }, rules.respond)
		client.CloseOnSIGTERM(nil)
		if _, err := client.Register(context.Background(), Registration{Service: "s", ID: name, Address: "10.0.0.1"}); err != nil {
			t.Fatal(err)
		}
	}
	if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	select {}
}

func openClients() int {
	closers.mu.Lock()
	defer closers.mu.Unlock()
	return closers.count
}
