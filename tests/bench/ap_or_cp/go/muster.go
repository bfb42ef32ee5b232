package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"net"
	"net/http"
	"os"
	"sort"
	"strings"
	"time"

	"muster.internal/muster"
)

type musterNodes []string

// idForOrder returns a client id with which the client tries the nodes in this order (client/CONTRACT.md).
func idForOrder(urls []string) string {
	for {
		id := fmt.Sprintf("%016x", rand.Uint64())
		rank := func(index int) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(id+" "+urls[index]))) }
		if sort.SliceIsSorted(urls, func(a, b int) bool { return rank(a) > rank(b) }) {
			return id
		}
	}
}

// connect leaves all time limits at their defaults.
func (nodes musterNodes) connect(watch bool) *muster.Client {
	config := muster.Config{NoWatch: !watch, CacheDir: "none"}
	for _, node := range nodes {
		config.Nodes = append(config.Nodes, "http://"+node)
	}
	config.ClientID = idForOrder(config.Nodes)
	return must(muster.New(config))
}

func registration(name, id, address string, port int) muster.Registration {
	return muster.Registration{Service: name, ID: id, Address: address, Port: port, Status: muster.Up,
		LeaseInterval: (lease / 3).Truncate(time.Second), LeaseDuration: lease}
}

func (nodes musterNodes) serve(id, address string, port int) {
	handle := must(nodes.connect(true).Register(context.Background(), registration(service, id, address, port)))
	for handle.State() != muster.Registered {
		time.Sleep(10 * time.Millisecond)
	}
	reportRegistered(id)
}

// find returns the instances that get calls.
func find(ctx context.Context, client *muster.Client) (ids []string, err error) {
	list, err := client.Service(service).Find(ctx)
	if err != nil {
		return nil, err
	}
	if list.State == muster.Never {
		return nil, errors.New("no node has responded")
	}
	for _, endpoint := range list.Endpoints {
		if endpoint.Status == muster.Up {
			ids = append(ids, endpoint.ID)
		}
	}
	return ids, nil
}

func (nodes musterNodes) questions() map[string]question {
	writer, watcher, port := nodes.connect(true), nodes.connect(true), listen()
	return map[string]question{
		"register": func(ctx context.Context, second string) ([]string, error) {
			handle, err := writer.Register(ctx, registration("trial", fmt.Sprint(os.Getpid(), "-", second), "", port))
			if handle != nil {
				defer func() { go handle.Cancel(context.Background(), 0) }()
			}
			if err == nil && handle.State() != muster.Registered {
				err = errors.New("no node has accepted it")
			}
			return nil, err
		},
		// The client has no read that passes its cache by, so this one is new each time.
		"read": func(ctx context.Context, _ string) ([]string, error) {
			client := nodes.connect(false)
			defer func() { go client.Close(context.Background()) }()
			return find(ctx, client)
		},
		"cache": func(ctx context.Context, _ string) ([]string, error) { return find(ctx, watcher) },
	}
}

// writer uses plain HTTP, because muster's client would slow down. It opens a connection whenever none is free.
func (nodes musterNodes) writer(number int) write {
	url := fmt.Sprintf("http://%s/v1/services/crowd/instances/%d", nodes[number%len(nodes)], number)
	transport := &http.Transport{DialContext: (&net.Dialer{Timeout: patience}).DialContext, MaxIdleConnsPerHost: 100}
	return func(ctx context.Context, value string) error {
		body := fmt.Sprintf(`{"metadata": {"value": %q}, "lease": {"duration_s": 600}}`, value)
		response, err := transport.RoundTrip(
			must(http.NewRequestWithContext(ctx, http.MethodPut, url, strings.NewReader(body))))
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if _, err = io.Copy(io.Discard, response.Body); err == nil && response.StatusCode/100 != 2 {
			return errors.New(response.Status)
		}
		return err
	}
}
