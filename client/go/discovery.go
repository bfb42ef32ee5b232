package muster

import (
	"context"
	"encoding/json"
	"net/http"
	"sort"
	"strings"
	"time"
)

// discovery asks nodes for the nodes of the cluster, on a goroutine of its own.
type discovery struct {
	config *Config
	caller *caller
	files  *cache
	clock  clock
	rng    *rng
	// responded gets the node that has responded, unless that is isolated. It may be nil.
	responded chan string
	wanted    chan struct{} // has a message if the next request is due now

	due           time.Duration
	kept          string // the nodes that the file has, separated by blanks
	writeSchedule writeSchedule
}

// open reads the nodes from disk. It ignores the nodes of another cluster.
func (n *discovery) open() {
	n.files.sweep()
	document := n.files.newest(nodesFile, kindOfNodes)
	if nodes := textsOf(objectOf(document)["nodes"]); document != nil {
		n.caller.nodes.discover(nodes, "")
		n.kept = strings.Join(nodes, " ")
	}
}

// run waits for the first response of any node. Then it asks for the nodes of the cluster, again and again.
func (n *discovery) run(ctx context.Context) {
	select {
	case <-n.caller.responded:
	case <-ctx.Done():
		return
	}
	for ctx.Err() == nil {
		if sleep(ctx, n.clock, n.step(ctx), n.wanted) {
			n.due = n.clock.now()
		}
	}
	n.write(true)
}

// askNow makes the next request due. Any goroutine may call it.
func (n *discovery) askNow() { offer(n.wanted, struct{}{}) }

func (n *discovery) step(ctx context.Context) time.Duration {
	if now := n.clock.now(); n.due <= now {
		period := n.config.Peers
		// A token without the role `read` discovers no nodes.
		got, err := n.caller.ask(ctx, apiRequest{method: http.MethodGet, path: discoveryPath, kinds: []string{"forbidden"}})
		if err != nil {
			period = min(n.config.Poll, period) // ask again soon
		} else {
			n.caller.nodes.discover(textsOf(objectOf(got.body)["nodes"]), got.node)
			if !got.isolated {
				offer(n.responded, got.node)
			}
		}
		n.due = n.clock.now() + n.rng.spread(period, 0.8, 1.2)
	}
	next := n.due
	if !n.write(false) {
		next = min(next, n.writeSchedule.next())
	}
	return max(next-n.clock.now(), 0)
}

// write replaces the file if the nodes have changed. It returns false if the file still has to be written.
func (n *discovery) write(last bool) bool {
	known := n.caller.nodes.show()
	nodes := known.Order
	sort.Strings(nodes)
	text := strings.Join(nodes, " ")
	if text == n.kept || len(known.Discovered) == 0 {
		return true
	}
	now := n.clock.now()
	if now < n.writeSchedule.next() && !last {
		return false
	}
	document, _ := json.Marshal(map[string][]string{"nodes": nodes}) // strings can always be encoded
	written := n.files.write(nodesFile, kindOfNodes, document)
	if n.writeSchedule.tried(now, written); written {
		n.kept = text
	}
	return written
}

// textsOf reads the strings of a JSON array.
func textsOf(text json.RawMessage) []string {
	var texts []string
	for _, one := range arrayOf(text) {
		if value := textOf(one); value != "" {
			texts = append(texts, value)
		}
	}
	return texts
}
