package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"muster.internal/muster"
)

type musterNodes []string

// connect leaves all time limits at their defaults.
func (nodes musterNodes) connect(watch bool) *muster.Client {
	config := muster.Config{NoWatch: !watch}
	for _, node := range nodes {
		config.Nodes = append(config.Nodes, "http://"+node)
	}
	return must(muster.New(config))
}

func registration(name, id, address string, port int) muster.Registration {
	return muster.Registration{Service: name, ID: id, Address: address, Port: port, Status: muster.Up,
		LeaseInterval: (lease / 3).Truncate(time.Second), LeaseDuration: lease}
}

func (nodes musterNodes) serve(id, address string, port int) {
	must(nodes.connect(true).Register(context.Background(), registration(service, id, address, port)))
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
