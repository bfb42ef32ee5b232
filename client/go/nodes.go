package muster

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"
)

const retryAfterMax = 300 * time.Second

// Nodes has the nodes that a client knows.
type Nodes struct {
	Order       []string                 // all nodes, the home node first
	Configured  []string                 // the nodes in Config
	Discovered  []string                 // the nodes that other nodes have named, sorted
	Quarantined map[string]time.Duration // the nodes in quarantine, and how much of it is left
	Current     string                   // the node that gets the next request; empty if all sent Retry-After
}

type quarantine struct {
	failures     int
	since, until time.Duration
	retryAt      time.Duration // the node sent Retry-After and gets no request before this time
	// One request tests the node after its quarantine. Until it ends, other requests avoid the node.
	probing bool
}

// nodeSet selects the node for each request. Safe for concurrent use.
type nodeSet struct {
	config *Config
	clock  clock
	rng    *rng

	mu         sync.Mutex // guards the fields below
	discovered []string
	order      []string
	own        []string // the configured nodes, in the same order
	waiting    map[string]*quarantine
}

func newNodeSet(config *Config, clock clock, rng *rng) *nodeSet {
	n := &nodeSet{config: config, clock: clock, rng: rng, waiting: map[string]*quarantine{}}
	n.arrange()
	return n
}

func (n *nodeSet) arrange() {
	ranks := map[string]string{}
	rank := func(url string) {
		sum := sha256.Sum256([]byte(n.config.ClientID + " " + url))
		ranks[url] = hex.EncodeToString(sum[:])
	}
	for _, url := range n.config.Nodes {
		rank(url)
	}
	n.own = sorted(ranks)
	for _, url := range n.discovered {
		rank(url)
	}
	n.order = sorted(ranks)
	for url := range n.waiting {
		if _, known := ranks[url]; !known {
			delete(n.waiting, url)
		}
	}
}

// sorted returns the URLs by rank, the greatest first.
func sorted(ranks map[string]string) []string {
	urls := sortedKeys(ranks)
	sort.Slice(urls, func(a, b int) bool { return ranks[urls[a]] > ranks[urls[b]] })
	return urls
}

// discover replaces the discovered nodes with urls and sender. sender is the node that sent the urls, or empty if they
// are from disk. If urls has no valid URL of a node, discover does nothing. It reports whether the discovered nodes
// changed.
func (n *nodeSet) discover(urls []string, sender string) bool {
	seen, named, needsHTTPS := map[string]bool{}, false, anyHTTPS(n.config.Nodes...)
	if sender != "" {
		seen[sender] = true
	}
	for _, text := range urls {
		if url, err := nodeURL(text); err == nil && (!needsHTTPS || anyHTTPS(url)) && len(seen) < nodesMax {
			seen[url], named = true, true
		}
	}
	if !named {
		return false
	}
	found := sortedKeys(seen)
	n.mu.Lock()
	defer n.mu.Unlock()
	if strings.Join(found, " ") == strings.Join(n.discovered, " ") {
		return false
	}
	n.discovered = found
	n.arrange()
	return true
}

// next returns the node for the next attempt of a request that was already sent to the nodes in tried. It returns false
// if all other nodes sent Retry-After. With onlyHealthy, it also returns false if all other nodes are in quarantine.
//
// If all earlier attempts went to discovered nodes, the last one goes to a configured node, because the discovered
// nodes may all be outdated. The caller sends the request, and then calls failed, succeeded or unknown.
func (n *nodeSet) next(tried map[string]bool, last, onlyHealthy bool) (string, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	url, found := "", false
	if last && !n.config.names(sortedKeys(tried)) {
		url, found = n.healthy(n.own, tried)
	}
	if !found {
		url, found = n.first(tried, onlyHealthy)
	}
	if kept := n.waiting[url]; kept != nil && kept.until <= n.clock.now() {
		kept.probing = true
	}
	return url, found
}

// peek returns the first node that is not in tried. Unlike next, it does not make the request a test of the node.
func (n *nodeSet) peek(tried map[string]bool, onlyHealthy bool) (string, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.first(tried, onlyHealthy)
}

func (n *nodeSet) first(tried map[string]bool, onlyHealthy bool) (string, bool) {
	url, found := n.healthy(n.order, tried)
	if !found && !onlyHealthy {
		url, found = n.soonest(tried)
	}
	return url, found
}

// before reports whether the client prefers a node to another one.
func (n *nodeSet) before(url, other string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	at, later := slices.Index(n.order, url), slices.Index(n.order, other)
	return at >= 0 && (later < 0 || at < later)
}

// others returns the number of nodes that were not tried.
func (n *nodeSet) others(tried map[string]bool) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	count := 0
	for _, url := range n.order {
		if !tried[url] {
			count++
		}
	}
	return count
}

// unknown is for a request that was stopped early. If the request was a test of the node, the next request tests it.
func (n *nodeSet) unknown(url string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if kept := n.waiting[url]; kept != nil {
		kept.probing = false
	}
}

// healthy returns the first node that is not in quarantine.
func (n *nodeSet) healthy(urls []string, tried map[string]bool) (string, bool) {
	for _, url := range urls {
		if kept := n.waiting[url]; !tried[url] && (kept == nil || (kept.until <= n.clock.now() && !kept.probing)) {
			return url, true
		}
	}
	return "", false
}

// soonest returns the node whose quarantine ends first.
func (n *nodeSet) soonest(tried map[string]bool) (best string, found bool) {
	for _, url := range n.order {
		kept := n.waiting[url]
		if tried[url] || kept == nil || kept.retryAt > n.clock.now() {
			continue
		}
		if !found || kept.until < n.waiting[best].until {
			best, found = url, true
		}
	}
	return best, found
}

// mustWait reports whether the client must still wait, because the node sent Retry-After.
func (n *nodeSet) mustWait(url string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	kept := n.waiting[url]
	return kept != nil && kept.retryAt > n.clock.now()
}

// failed puts a node into quarantine. Many services and registrations use the same node. So requests that were in
// flight together when the node began to fail count as one failure.
func (n *nodeSet) failed(url string, sent time.Duration, retryAfter string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Contains(n.order, url) {
		return
	}
	now := n.clock.now()
	kept := n.waiting[url]
	if kept == nil {
		kept = &quarantine{since: never}
		n.waiting[url] = kept
	}
	if sent >= kept.since {
		kept.probing = false
		kept.failures++
		length := n.rng.spread(doubled(n.config.Quarantine, kept.failures-1, n.config.QuarantineMax), 0.5, 1)
		kept.since, kept.until = now, max(now+length, kept.retryAt)
	}
	if delay := retryAfterOf(retryAfter); delay > 0 {
		kept.retryAt = max(kept.retryAt, now+n.rng.spread(delay, 1, 1.2))
		kept.until = max(kept.until, kept.retryAt)
	}
}

// retryAfterOf returns the delay of a Retry-After header in seconds. It returns 0 for a date and for other texts.
func retryAfterOf(text string) time.Duration {
	seconds, _ := strconv.ParseUint(strings.TrimSpace(text), 10, 16) // the greatest number if it is too large, else 0
	return min(time.Duration(seconds)*time.Second, retryAfterMax)
}

// succeeded ends the quarantine. It does not shorten the delay of a Retry-After: if a request succeeds during this
// delay, it was sent before.
func (n *nodeSet) succeeded(url string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch kept := n.waiting[url]; {
	case kept == nil:
	case kept.retryAt <= n.clock.now():
		delete(n.waiting, url)
	default:
		kept.probing = false // when the delay is over, one request tests the node
	}
}

func (n *nodeSet) home() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.order[0]
}

func (n *nodeSet) show() Nodes {
	n.mu.Lock()
	defer n.mu.Unlock()
	shown := Nodes{
		Order:       append([]string{}, n.order...),
		Configured:  append([]string{}, n.config.Nodes...),
		Discovered:  append([]string{}, n.discovered...),
		Quarantined: map[string]time.Duration{},
	}
	now := n.clock.now()
	for url, kept := range n.waiting {
		if kept.until > now {
			shown.Quarantined[url] = kept.until - now
		}
	}
	shown.Current, _ = n.first(nil, false)
	return shown
}
