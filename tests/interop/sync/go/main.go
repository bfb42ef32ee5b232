// Command programs serves or calls gRPC's health service, and knows only etcd. It has no code of muster.
//
//	programs go-zero|endpoints serve|call ETCD KEY ADDRESS
//	programs plain serve - - ADDRESS
//
// `serve` listens on ADDRESS and registers under KEY; `plain` registers nowhere. `call` finds KEY, and for each line
// of its input makes one call and prints the address that answered, or the error.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"time"

	"github.com/zeromicro/go-zero/core/conf"
	"github.com/zeromicro/go-zero/core/logx"
	"github.com/zeromicro/go-zero/zrpc"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"go.etcd.io/etcd/client/v3/naming/resolver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/peer"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func connect(etcd string) *clientv3.Client {
	return must(clientv3.NewFromURL("http://" + etcd))
}

func servePlain(listener net.Listener) {
	server := grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	check(server.Serve(listener))
}

func serveEndpoints(etcd, key, address string) {
	listener := must(net.Listen("tcp", address))
	client, ctx := connect(etcd), context.Background()
	lease := must(client.Grant(ctx, 10))
	manager := must(endpoints.NewManager(client, key))
	check(manager.AddEndpoint(ctx, key+"/"+address, endpoints.Endpoint{Addr: address}, clientv3.WithLease(lease.ID)))
	renewals := must(client.KeepAlive(ctx, lease.ID))
	go func() {
		for range renewals {
		}
	}()
	servePlain(listener)
}

func serveGoZero(etcd, key, address string) {
	var settings zrpc.RpcServerConf
	text := fmt.Sprintf("Name: test\nListenOn: %s\nEtcd: {Hosts: ['%s'], Key: %s}", address, etcd, key)
	check(conf.LoadFromYamlBytes([]byte(text), &settings))
	zrpc.MustNewServer(settings, func(*grpc.Server) {}).Start()
}

func dialEndpoints(etcd, key string) *grpc.ClientConn {
	return must(grpc.NewClient("etcd:///"+key, grpc.WithResolvers(must(resolver.NewBuilder(connect(etcd)))),
		grpc.WithTransportCredentials(insecure.NewCredentials())))
}

func dialGoZero(etcd, key string) *grpc.ClientConn {
	var settings zrpc.RpcClientConf
	text := fmt.Sprintf("NonBlock: true\nEtcd: {Hosts: ['%s'], Key: %s}", etcd, key)
	check(conf.LoadFromYamlBytes([]byte(text), &settings))
	return zrpc.MustNewClient(settings).Conn()
}

func call(connection *grpc.ClientConn) {
	client := grpc_health_v1.NewHealthClient(connection)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		var server peer.Peer
		if _, err := client.Check(ctx, &grpc_health_v1.HealthCheckRequest{}, grpc.Peer(&server)); err != nil {
			fmt.Printf("error %q\n", err)
		} else {
			fmt.Println(server.Addr)
		}
		cancel()
	}
}

func main() {
	if len(os.Args) != 6 {
		log.Fatal("usage: programs go-zero|endpoints|plain serve|call ETCD KEY ADDRESS")
	}
	logx.SetWriter(logx.NewWriter(os.Stderr))
	etcd, key, address := os.Args[3], os.Args[4], os.Args[5]
	switch mode := os.Args[1] + " " + os.Args[2]; mode {
	case "plain serve":
		servePlain(must(net.Listen("tcp", address)))
	case "endpoints serve":
		serveEndpoints(etcd, key, address)
	case "go-zero serve":
		serveGoZero(etcd, key, address)
	case "endpoints call":
		call(dialEndpoints(etcd, key))
	case "go-zero call":
		call(dialGoZero(etcd, key))
	default:
		log.Fatalf("there is no mode %q", mode)
	}
}
