// The services and callers of muster and etcd. ../README.md describes the commands and the output.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strings"
	"sync"
	"time"
)

const (
	lease    = 10 * time.Second
	patience = 2 * time.Second // for one registration or look-up of a sample
	service  = "orders"
)

// A question returns the ids that a caller sees. The question "register" returns none.
type question func(ctx context.Context, second string) ([]string, error)

type registry interface {
	// serve keeps an instance registered, with a client of its own.
	serve(id, address string, port int)
	questions() map[string]question
	// writer returns a client of the crowd.
	writer(number int) write
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// listen opens the port of an instance. Like a real server it waits for a request: muster takes a port that closes each
// connection at once for a proxy.
func listen() int {
	listener := must(net.Listen("tcp4", ":0"))
	go func() {
		for {
			go func(connection net.Conn) {
				defer connection.Close()
				io.Copy(io.Discard, connection)
			}(must(listener.Accept()))
		}
	}()
	return listener.Addr().(*net.TCPAddr).Port
}

var output sync.Mutex

func report(line map[string]any) {
	output.Lock()
	defer output.Unlock()
	fmt.Println(string(must(json.Marshal(line))))
}

func reportRegistered(id string) {
	report(map[string]any{"registered": id, "at_ms": time.Now().UnixMilli()})
}

func sample(second, name string, ask question) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	began := time.Now()
	ids, err := ask(ctx, second)
	line := map[string]any{"second": json.Number(second), "question": name, "began_ms": began.UnixMilli(),
		"took_ms": time.Since(began).Milliseconds(), "ids": append([]string{}, ids...)}
	if err != nil {
		log.Printf("second %s, %s: %v", second, name, err)
		line["ids"] = nil
	}
	report(line)
}

func main() {
	if len(os.Args) != 4 || (os.Args[1] != "muster" && os.Args[1] != "etcd") {
		log.Fatal("usage: ap_or_cp muster|etcd OWN_ADDRESS HOST:PORT,...")
	}
	address, nodes := os.Args[2], strings.Split(os.Args[3], ",")
	var system registry = musterNodes(nodes)
	if os.Args[1] == "etcd" {
		system = etcdNodes(nodes)
	}
	var questions map[string]question
	var writers []write
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		command, argument, _ := strings.Cut(lines.Text(), " ")
		switch command {
		case "serve":
			go system.serve(argument, address, listen())
		case "sample":
			if questions == nil {
				questions = system.questions()
			}
			for name, ask := range questions {
				go sample(argument, name, ask)
			}
		case "crowd":
			for len(writers) < crowdClients {
				writers = append(writers, system.writer(len(writers)))
			}
			var rate, waiting, seconds int
			must(fmt.Sscan(argument, &rate, &waiting, &seconds))
			crowd(writers, rate, waiting, seconds)
		default:
			log.Fatalf("unknown command %q", command)
		}
	}
}
