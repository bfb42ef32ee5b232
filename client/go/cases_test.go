package muster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

// fixed always gives the same "random" number.
type fixed struct{ value float64 }

func (f *fixed) Float64() float64 { return f.value }

// checks has a function for each file in client/testdata. The function runs one case of this file. README.md in that
// folder explains the cases.
var checks = map[string]func(t *testing.T, text []byte, random *fixed){
	"node_urls": checkNodeURL, "names": checkName, "service_urls": checkServiceURL, "responses": checkResponse, "retry_after": checkRetryAfter, "instances": checkInstances,
	"weights": checkWeight, "suspicious_responses": checkSuspicious, "balancer": checkBalancer, "selection": checkBalancer, "node_selection": checkNodeSelection,
	"preservation": checkPreservation, "calls": checkCalls, "automatic": checkAutomatic, "shares": checkShares, "consistent_hash": checkConsistentHash,
	"splits": checkSplit, "event_stream": checkEventStream, "watch_paths": checkWatchPath, "stream_pauses": checkStreamPauses, "watching": checkWatching,
	"cache_names": checkCacheName, "cache_places": checkCachePlace, "cache_contents": checkCacheContent, "cache_cleanup": checkCacheCleanup,
}

// Goal: clients of all languages follow the same rules. Method: runs the cases that all languages share.
func TestSharedCases(t *testing.T) {
	files, err := filepath.Glob("../testdata/*.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no cases (%v)", err)
	}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var document struct {
			Languages []string
			Random    float64
			Cases     []json.RawMessage
		}
		decode(t, text, &document)
		if document.Languages != nil && !strings.Contains(strings.Join(document.Languages, " "), "go") {
			continue
		}
		name := strings.TrimSuffix(filepath.Base(path), ".json")
		for number, one := range document.Cases {
			own := struct {
				Name   string
				Random float64
			}{Random: document.Random}
			decode(t, one, &own)
			t.Run(fmt.Sprintf("%s %d: %s", name, number, own.Name), func(t *testing.T) { checks[name](t, one, &fixed{own.Random}) })
		}
	}
}

func decode(t *testing.T, text []byte, into any) {
	t.Helper()
	if err := json.Unmarshal(text, into); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

// orNull returns the text, or nil if there was an error. JSON shows nil as null.
func orNull(text string, err error) *string {
	if err != nil {
		return nil
	}
	return &text
}

func same(t *testing.T, step any, got, wanted any) {
	t.Helper()
	if !reflect.DeepEqual(got, wanted) {
		gotText, _ := json.Marshal(got)
		wantedText, _ := json.Marshal(wanted)
		t.Errorf("%+v: got %s, wanted %s", step, gotText, wantedText)
	}
}

func checkNodeURL(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		URL  string
		Node *string
	}
	decode(t, text, &one)
	same(t, one.URL, orNull(nodeURL(one.URL)), one.Node)
}

func checkName(t *testing.T, text []byte, _ *fixed) {
	one := struct {
		Service, Instance, Key *string
		Times                  int
	}{Times: 1}
	decode(t, text, &one)
	if one.Service != nil {
		same(t, *one.Service, orNull(serviceKey(strings.Repeat(*one.Service, one.Times))), one.Key)
		return
	}
	id := strings.Repeat(*one.Instance, one.Times)
	same(t, id, orNull(id, checkInstance(id)), one.Key)
}

func checkServiceURL(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		URL     string
		Service *string
	}
	decode(t, text, &one)
	address, err := url.Parse(one.URL)
	if err != nil {
		t.Fatal(err)
	}
	same(t, one.URL, orNull(serviceKey(serviceIn(address))), one.Service)
}

func checkResponse(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		Status             int
		Body, Result, Kind string
		IfNoneMatch        bool `json:"if_none_match"`
	}
	decode(t, text, &one)
	got, err := classify("node", &response{one.Status, http.Header{}, []byte(one.Body)}, one.IfNoneMatch)
	result, kind := "failure", ""
	if err == nil {
		result, kind = "success", got.kind
		if got.status >= 400 {
			result = "problem"
		}
	}
	same(t, one, []string{result, kind}, []string{one.Result, one.Kind})
}

func checkRetryAfter(t *testing.T, text []byte, random *fixed) {
	var one struct {
		Status     int
		RetryAfter string `json:"retry_after"`
		Delay      int64  `json:"delay_ms"`
	}
	decode(t, text, &one)
	client, _, _ := testClient(t, func(c *Config) { c.Nodes = []string{nodeA} }, func(asked) (int, string, map[string]string) {
		return one.Status, "", map[string]string{"Retry-After": one.RetryAfter}
	})
	client.rng.random = random
	_, err := client.caller.ask(context.Background(), apiRequest{method: "GET", path: "/"})
	same(t, one, errors.Is(err, ErrUnavailable), true)
	same(t, one, client.nodes.mustWait(nodeA), one.Delay > 0)
	if one.Delay == 0 {
		one.Delay = 500
	}
	same(t, one, client.Nodes().Quarantined[nodeA].Milliseconds(), one.Delay)
}

func checkInstances(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		Document  json.RawMessage
		Endpoints []map[string]any
	}
	decode(t, text, &one)
	found, err := endpointsOf(one.Document)
	same(t, "valid", err == nil, one.Endpoints != nil)
	for at, endpoint := range (&view{known: found}).sorted() {
		orNil := func(value any) any {
			if reflect.ValueOf(value).IsZero() {
				return nil
			}
			return value
		}
		all := map[string]any{
			"id": endpoint.ID, "status": string(endpoint.Status), "address": orNil(endpoint.Address), "port": orNil(float64(endpoint.Port)),
			"secure_port": orNil(float64(endpoint.SecurePort)), "zone": orNil(endpoint.Zone), "weight": float64(endpoint.Weight),
			"lease_ms": float64(endpoint.lease.Milliseconds()),
		}
		for name, wanted := range one.Endpoints[at] {
			same(t, name, all[name], wanted)
		}
	}
}

func checkWeight(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		Metadata map[string]string
		Weight   int
	}
	decode(t, text, &one)
	same(t, one, weightOf(one.Metadata), one.Weight)
}

func endpointsNamed(ids []string) map[string]*Endpoint {
	found := map[string]*Endpoint{}
	for _, id := range ids {
		found[id] = &Endpoint{ID: id}
	}
	return found
}

func checkSuspicious(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		List, Preserved, Response, Anew []string
		Outdated, Suspicious            bool
	}
	decode(t, text, &one)
	v := newView("s", time.Second, 0)
	v.known, v.old = endpointsNamed(one.List), one.Outdated
	v.preserved = map[string]time.Duration{}
	for _, id := range one.Preserved {
		v.preserved[id] = 0
	}
	response := endpointsNamed(one.Response)
	for _, id := range one.Anew {
		response[id].registeredAt = "later"
	}
	same(t, one, v.suspicious(response), one.Suspicious)
}

func checkCacheName(t *testing.T, text []byte, _ *fixed) {
	var one struct{ Service, File string }
	decode(t, text, &one)
	same(t, one, cacheName(one.Service), one.File)
}

func checkCachePlace(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		Nodes              []string
		Home, Token, Files string
		Caches             string `json:"XDG_CACHE_HOME"`
		CacheDir           string `json:"cache_dir"`
		TokenFile          string `json:"token_file"`
	}
	decode(t, text, &one)
	t.Setenv("HOME", one.Home)
	t.Setenv("XDG_CACHE_HOME", one.Caches)
	config, files := Config{Nodes: one.Nodes, CacheDir: one.CacheDir, Token: Token(one.Token), TokenFile: one.TokenFile}, ""
	if place := config.cachePlace(); place.folder != "" {
		files = place.folder + "/*-" + place.cluster
	}
	same(t, one, files, one.Files)
}

func checkCacheContent(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		Kind, Content string
		Document      any
	}
	decode(t, text, &one)
	var document any
	if found, err := unpacked([]byte(one.Content), one.Kind); err == nil {
		decode(t, found, &document)
	}
	same(t, one.Content, document, one.Document)
}

func checkCacheCleanup(t *testing.T, text []byte, _ *fixed) {
	var one struct {
		File    string
		Age     int64 `json:"age_s"`
		Removed bool
	}
	decode(t, text, &one)
	folder := t.TempDir()
	path, written := filepath.Join(folder, one.File), time.Now().Add(-time.Duration(one.Age)*time.Second)
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(path, written, written); err != nil {
		t.Fatal(err)
	}
	(&cache{cachePlace: cachePlace{folder: folder}, logf: t.Logf}).sweep()
	_, err := os.Stat(path)
	same(t, one, os.IsNotExist(err), one.Removed)
}
