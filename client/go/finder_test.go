package muster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// registry has the lists and events of several nodes.
type registry struct {
	lists  map[string]string // the list of each node
	events map[string]string // the events of each node: "id=cause", separated by blanks
	tags   bool
}

func (r *registry) respond(one asked) (int, string, map[string]string) {
	if one.path == "/v1/peers" {
		return 200, `{"nodes": []}`, nil
	}
	if strings.HasPrefix(one.path, "/v1/events?service=s&limit=1000") {
		return 200, r.newestEvents(one), nil
	}
	list, known := r.lists[one.node]
	switch {
	case !known:
		return 503, "", nil
	case list == "404":
		return problem(404, "unknown-service")
	}
	tag := fmt.Sprintf("%q", list)
	if r.tags && one.tag == tag {
		return 304, "", nil
	}
	return 200, listOf(strings.Fields(list)...), map[string]string{"Etag": tag}
}

func (r *registry) newestEvents(one asked) string {
	kept := strings.Fields(r.events[one.node])
	if len(kept) > eventsLimit {
		kept = kept[len(kept)-eventsLimit:]
	}
	var events []string
	for _, event := range kept {
		id, cause, _ := strings.Cut(event, "=")
		events = append(events, fmt.Sprintf(`{"id": %q, "cause": %q}`, id, cause))
	}
	return fmt.Sprintf(`{"events": [%s]}`, strings.Join(events, ", "))
}

// watched returns a finder. It has no goroutine: the test runs its steps.
func watched(t *testing.T, r *registry, change func(*Config)) (*finder, *handClock, *network, string, string) {
	client, clock, net := testClient(t, change, r.respond)
	made := newFinder(client, "s")
	made.open()
	order := client.Nodes().Order
	return made, clock, net, order[0], order[len(order)-1]
}

// pollAgain waits for the next poll and runs it.
func pollAgain(f *finder, clock *handClock) {
	clock.advance(f.due - clock.now())
	f.step(context.Background())
}

// Goal: the client polls the list, and a 304 confirms it. Method: the first poll returns a list, the second one a 304,
// and the third one fails.
func TestPolling(t *testing.T) {
	r := &registry{lists: map[string]string{}, tags: true}
	f, clock, net, home, _ := watched(t, r, nil)
	equal(t, "before", f.list().State, Never)
	f.step(context.Background())
	equal(t, "no response", f.list().State, Never)
	r.lists[home] = "x y=DOWN"
	clock.advance(10 * time.Second)
	f.step(context.Background())
	equal(t, "ids", idsOf(f.list()), "x y")
	equal(t, "list", fmt.Sprint(f.list().Source, f.list().State, f.list().Age), fmt.Sprint(FromRegistry, Fresh, time.Duration(0)))
	pollAgain(f, clock)
	equal(t, "tag", net.last().tag, `"x y=DOWN"`)
	equal(t, "ids", idsOf(f.list()), "x y")
	equal(t, "not modified", f.caller.stats.NotModified, 1)
	delete(r.lists, home)
	clock.advance(15*time.Second + 1)
	f.step(context.Background())
	equal(t, "kept", idsOf(f.list()), "x y")
	equal(t, "stale", f.list().State, Stale)
}

// Goal: the first poll replaces a list from disk if the registry is healthy. Method: with a list on disk, the registry
// is healthy, down or silent. Without one, the registry starts late.
func TestTheFirstPoll(t *testing.T) {
	folder := t.TempDir()
	inFolder := func(c *Config) { c.CacheDir = folder }
	r := &registry{lists: map[string]string{nodeA: "old", nodeB: "old"}}
	f, clock, _, _, _ := watched(t, r, inFolder)
	f.step(context.Background())

	isReady := func() bool {
		select {
		case <-f.ready:
			return true
		default:
			return false
		}
	}
	r.lists = map[string]string{nodeA: "new", nodeB: "new"}
	f, _, _, _, _ = watched(t, r, inFolder)
	equal(t, "with the list from disk", isReady(), false)
	f.step(context.Background())
	equal(t, "after the poll", []any{isReady(), idsOf(f.list())}, []any{true, "new"})
	f, _, _, _, _ = watched(t, &registry{}, inFolder)
	f.step(context.Background())
	equal(t, "no response", []any{isReady(), idsOf(f.list())}, []any{true, "new"})
	f, clock, _, _, _ = watched(t, r, inFolder)
	clock.advance(500 * time.Millisecond)
	f.wait(context.Background(), nil) // the test hangs if this does not return

	late := &registry{lists: map[string]string{}}
	f, clock, _, _, _ = watched(t, late, nil)
	for clock.now() < time.Second {
		clock.advance(f.step(context.Background()))
	}
	equal(t, "not yet", isReady(), false)
	late.lists = r.lists
	clock.advance(f.due - clock.now())
	f.step(context.Background())
	equal(t, "with the first response", []any{isReady(), clock.now() < 3*time.Second}, []any{true, true})
}

// Goal: a program starts with the list of its last run. Method: two finders use the same folder. The second one has no
// registry.
func TestAListIsReadFromDisk(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "cache")
	inFolder := func(c *Config) { c.CacheDir = folder }
	r := &registry{lists: map[string]string{}, tags: true}
	f, clock, _, home, _ := watched(t, r, inFolder)
	r.lists[home] = "x y"
	f.step(context.Background())
	r.lists[home] = "x y z"
	for at := clock.now(); clock.now() < at+time.Second; clock.advance(100 * time.Millisecond) {
		f.due = clock.now() // poll again and again
		f.step(context.Background())
	}
	equal(t, "once a second", f.files.writes, 1)
	f.due = clock.now()
	f.step(context.Background())
	equal(t, "then the change", f.files.writes, 2)
	info, err := os.Stat(folder)
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "mode", info.Mode().Perm(), os.FileMode(0o700))

	later := func(c *Config) {
		inFolder(c)
		c.WallClock = func() time.Time { return time.UnixMilli(1_700_000_000_000).Add(time.Minute) }
	}
	f, _, net, _, _ := watched(t, &registry{}, later)
	list := f.list()
	equal(t, "list", []any{idsOf(list), list.Source, list.State}, []any{"x y z", FromDisk, CachedOnly})
	if list.Age < 58*time.Second || list.Age > time.Minute {
		t.Errorf("age %v", list.Age)
	}
	f.step(context.Background())
	equal(t, "asked with the tag of the file", net.log[0].tag, `"x y z"`)
	equal(t, "kept", f.list().State, CachedOnly)
}

// Goal: unknown services get no files. Method: a service is unknown, then has an instance, and then has none.
func TestAnUnknownServiceHasNoFile(t *testing.T) {
	r := &registry{lists: map[string]string{nodeA: "404", nodeB: "404"}, events: map[string]string{nodeA: "x=cancelled", nodeB: "x=cancelled"}}
	f, clock, _, _, _ := watched(t, r, func(c *Config) { c.CacheDir = t.TempDir() })
	f.step(context.Background())
	f.write(true)
	equal(t, "unknown", f.files.writes, 0)
	for _, list := range []string{"x", "404"} {
		r.lists = map[string]string{nodeA: list, nodeB: list}
		before := f.files.writes
		pollAgain(f, clock)
		equal(t, list, f.files.writes, before+1)
	}
}

// Goal: any response that is not empty replaces an outdated list from disk. Method: first the file is two hours old,
// then it has a date in the future, and then the response is empty.
func TestAnOutdatedListFromDisk(t *testing.T) {
	folder := t.TempDir()
	write := func(confirmed int64) {
		files := &cache{cachePlace: cachePlace{folder: folder, cluster: shortHash("")}, logf: t.Logf}
		document := fmt.Sprintf(`{"nodes":["http://b:1"],"service":"s","confirmed_at_ms":%d,"etag":"\n","instances":[{"id":"1","status":"UP"},{"id":"2","status":"UP"},{"id":"3","status":"UP"},{"id":"4","status":"UP"}]}`, confirmed)
		equal(t, "written", files.write(cacheName("s"), kindOfService, []byte(document)), true)
	}
	inFolder := func(c *Config) { c.CacheDir = folder }
	r := &registry{lists: map[string]string{nodeA: "1", nodeB: "1"}}
	write(1_700_000_000_000 - 2*3600_000)
	f, _, net, _, _ := watched(t, r, inFolder)
	equal(t, "age", f.list().Age, 2*time.Hour)
	f.step(context.Background())
	equal(t, "a smaller list", idsOf(f.list()), "1")
	equal(t, "an invalid tag is not sent", net.log[0].tag, "")

	write(1_700_000_000_000 + 3600_000)
	f, _, _, _, _ = watched(t, r, inFolder)
	equal(t, "of the future", f.list().Age, time.Duration(-1))
	f.step(context.Background())
	equal(t, "preserved", idsOf(f.list()), "1 2 3 4")

	write(1_700_000_000_000 - 2*3600_000)
	r.lists = map[string]string{nodeA: "", nodeB: "404"}
	f, _, _, _, _ = watched(t, r, inFolder)
	f.step(context.Background())
	equal(t, "after an empty list", idsOf(f.list()), "1 2 3 4")
	if document := string(f.view.document(0, time.UnixMilli(5), nil)); !strings.Contains(document, `"confirmed_at_ms":5,"etag":"",`) {
		t.Errorf("the file is %s", document)
	}
}

// Goal: nodes are discovered after the first response, and read from disk by the next run. Method: two clients use the
// same folder, one after the other.
func TestNodeDiscovery(t *testing.T) {
	folder := t.TempDir()
	body := `{"nodes": ["http://c:1", 7, "http://d:1/"]}`
	respond := func(asked) (int, string, map[string]string) { return 200, body, nil }
	inFolder := func(c *Config) { c.CacheDir = folder }
	client, clock, _ := testClient(t, inFolder, respond)
	equal(t, "delay", client.discovery.step(client.alive) > 3*time.Minute, true)
	home := client.Nodes().Discovered[0]
	equal(t, "discovered", client.Nodes().Discovered, []string{home, "http://c:1", "http://d:1"})
	body = `{"nodes": []}`
	clock.advance(time.Hour)
	client.discovery.step(client.alive)
	equal(t, "after an empty list", len(client.Nodes().Discovered), 3)
	equal(t, "writes", client.Stats().CacheWrites, 1)
	client, _, _ = testClient(t, inFolder, respond)
	equal(t, "at the next start", client.Nodes().Discovered, []string{nodeA, nodeB, "http://c:1", "http://d:1"})
	client.discovery.step(client.alive)
	equal(t, "the file is as it was", client.Stats().CacheWrites, 0)
	client, _, _ = testClient(t, func(c *Config) { c.CacheDir, c.Nodes = folder, []string{"http://d:1"} }, respond)
	equal(t, "with one that was discovered", len(client.Nodes().Order), 4)
	client, _, _ = testClient(t, func(c *Config) { c.CacheDir, c.Nodes = folder, []string{"http://e:1"} }, respond)
	equal(t, "of another cluster", client.Nodes().Order, []string{"http://e:1"})
}
