package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const pause = 250 * time.Millisecond // after a failure; muster's client begins with the same

type etcdNodes []string

// connect differs from the defaults, with which a client keeps a silent connection for minutes, and waits up to two
// minutes before it connects again. gRPC allows no pings more often than every 10 s.
func (nodes etcdNodes) connect() *etcd.Client {
	again := grpc.ConnectParams{MinConnectTimeout: time.Second,
		Backoff: backoff.Config{BaseDelay: pause, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second}}
	return must(etcd.New(etcd.Config{
		Endpoints: nodes, DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: patience, PermitWithoutStream: true,
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(again)},
	}))
}

// thrice makes up to three attempts, as muster's client does. etcd's client sends each to the next node.
func thrice(ctx context.Context, attempt func(context.Context) error) (err error) {
	for i := 0; i < 3; i++ {
		share, cancel := context.WithTimeout(ctx, patience/3)
		err = attempt(share)
		cancel()
		if err == nil {
			break
		}
	}
	return err
}

func register(ctx context.Context, client *etcd.Client, name, id, address string) (etcd.LeaseID, error) {
	var granted *etcd.LeaseGrantResponse
	err := thrice(ctx, func(ctx context.Context) (err error) {
		granted, err = client.Grant(ctx, int64(lease.Seconds()))
		return err
	})
	if err != nil {
		return 0, err
	}
	manager := must(endpoints.NewManager(client, name))
	return granted.ID, thrice(ctx, func(ctx context.Context) error {
		return manager.AddEndpoint(ctx, name+"/"+id, endpoints.Endpoint{Addr: address}, etcd.WithLease(granted.ID))
	})
}

// serve registers again when the lease is lost. etcd's client leaves that to the program.
func (nodes etcdNodes) serve(id, address string, port int) {
	for client := nodes.connect(); ; time.Sleep(pause) {
		granted, err := register(context.Background(), client, service, id, fmt.Sprint(address, ":", port))
		if err != nil {
			log.Printf("%s: %v", id, err)
			continue
		}
		reportRegistered(id)
		renewals, err := client.KeepAlive(context.Background(), granted)
		if err == nil {
			for range renewals {
			}
		}
		log.Printf("%s has lost its lease", id)
	}
}

func read(client *etcd.Client, options ...etcd.OpOption) question {
	return func(ctx context.Context, _ string) (ids []string, err error) {
		err = thrice(ctx, func(ctx context.Context) error {
			found, err := client.Get(ctx, service+"/", options...)
			if err == nil {
				for _, pair := range found.Kvs {
					ids = append(ids, path.Base(string(pair.Key)))
				}
			}
			return err
		})
		return ids, err
	}
}

// cache follows the watch that etcd's resolver for gRPC uses, and keeps the list while the watch is silent.
func cache(client *etcd.Client) question {
	var latest atomic.Pointer[[]string]
	go func() {
		known := map[string]bool{}
		for updates := range must(must(endpoints.NewManager(client, service)).NewWatchChannel(context.Background())) {
			for _, update := range updates {
				known[path.Base(update.Key)] = update.Op == endpoints.Add
			}
			var ids []string
			for id, listed := range known {
				if listed {
					ids = append(ids, id)
				}
			}
			latest.Store(&ids)
		}
		log.Fatal("the watch has ended")
	}()
	return func(context.Context, string) ([]string, error) {
		if ids := latest.Load(); ids != nil {
			return *ids, nil
		}
		return nil, errors.New("no list yet")
	}
}

func (nodes etcdNodes) questions() map[string]question {
	writer := nodes.connect()
	return map[string]question{
		"register": func(ctx context.Context, second string) ([]string, error) {
			_, err := register(ctx, writer, "trial", fmt.Sprint(os.Getpid(), "-", second), "trial:1")
			return nil, err // the key ends with its lease
		},
		"read":  read(nodes.connect(), etcd.WithPrefix()),
		"local": read(nodes.connect(), etcd.WithPrefix(), etcd.WithSerializable()),
		"cache": cache(nodes.connect()),
	}
}

func (nodes etcdNodes) writer(number int) write {
	client := etcdNodes{nodes[number%len(nodes)]}.connect()
	return func(ctx context.Context, value string) error {
		_, err := client.Put(ctx, fmt.Sprint("crowd/", number), value)
		return err
	}
}
