package muster

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// Goal: cache files have the name and content that client/CONTRACT.md describes. Method: compares them with an expected
// name and content. Their hashes were computed with sha256sum.
func TestNameAndContentOfAFile(t *testing.T) {
	equal(t, "name", cacheName("orders"), nameOfOrders)
	equal(t, "slug", strings.HasPrefix(cacheName("a b/C_"+strings.Repeat("x", 100)), "service-a_b___"+strings.Repeat("x", 54)+"-"), true)
	made, err := packed(kindOfNodes, []byte(`{"nodes":[]}`))
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "content", string(made), `{"format":1,"kind":"nodes","bytes":12,"sha256":"`+sumOfNoNodes+`"}`+"\n"+`{"nodes":[]}`+"\n")
}

// Goal: damaged files are ignored. Method: cuts a file off at every length, changes every byte of its second line, and
// gives it another kind or format.
func TestDamagedFilesAreIgnored(t *testing.T) {
	whole, err := packed(kindOfService, []byte(`{"service":"s","instances":[]}`))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := unpacked(whole, kindOfService); err != nil {
		t.Fatal(err)
	}
	for length := range whole {
		if _, err := unpacked(whole[:length], kindOfService); err == nil {
			t.Errorf("the first %d bytes were accepted as a file", length)
		}
	}
	for at := bytes.IndexByte(whole, '\n') + 1; at < len(whole); at++ {
		flipped := append([]byte{}, whole...)
		flipped[at] ^= 0x20
		if _, err := unpacked(flipped, kindOfService); err == nil {
			t.Errorf("the file was accepted although byte %d was changed", at)
		}
	}
	list, _ := packed(kindOfService, []byte("[]"))
	for name, text := range map[string][]byte{
		"another kind": bytes.Replace(whole, []byte(`"service"`), []byte(`"nodes"`), 1), "another format": bytes.Replace(whole, []byte(":1"), []byte(":2"), 1),
		"more": append(append([]byte{}, whole...), '\n'), "no object": list, "empty": {},
	} {
		if _, err := unpacked(text, kindOfService); err == nil {
			t.Errorf("%s: the file was accepted", name)
		}
	}
}

// Goal: the cache reports once that it cannot write its files. Once it can, it writes them. Method: first a file has
// the path of the folder, then a folder has the path of the file, then the path is free.
func TestAFolderThatCannotBeWritten(t *testing.T) {
	place := filepath.Join(t.TempDir(), "cache")
	var reports atomic.Int32
	files := &cache{cachePlace: cachePlace{folder: place}, logf: func(string, ...any) { reports.Add(1) }}
	if err := os.WriteFile(place, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	equal(t, "written", files.write("x", kindOfNodes, []byte("{}")), false)
	equal(t, "written", files.write("x", kindOfNodes, []byte("{}")), false)
	equal(t, "reported once, counted twice", []any{int(reports.Load()), files.errors}, []any{1, 2})
	equal(t, "the error helps", strings.Contains(files.lastError, place) && strings.Contains(files.lastError, "CacheDir"), true)
	if err := os.Remove(place); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(place, files.ownName("x"), "y"), 0o700); err != nil {
		t.Fatal(err)
	}
	equal(t, "written", files.write("x", kindOfNodes, []byte("{}")), false)
	if err := os.RemoveAll(filepath.Join(place, files.ownName("x"))); err != nil {
		t.Fatal(err)
	}
	equal(t, "written", files.write("x", kindOfNodes, []byte("{}")), true)
	entries, err := os.ReadDir(place)
	if err != nil || len(entries) != 1 {
		t.Errorf("the folder has %v instead of one file (%v)", entries, err)
	}
	info, err := entries[0].Info()
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "mode", info.Mode(), os.FileMode(0o600))
	equal(t, "read", string(files.read(files.ownName("x"), kindOfNodes)), "{}")
	equal(t, "ignored", files.read(files.ownName("x"), kindOfService) == nil && files.ignored == 1, true)
	equal(t, "a missing file is not an error", files.read("z", kindOfService) == nil && files.ignored == 1, true)
	if err := syscall.Mkfifo(filepath.Join(place, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	equal(t, "a pipe is not read", files.read("pipe", kindOfService) == nil && files.ignored == 2, true)
}

// Goal: the function that logs may use the client, as one that sends its lines to a service does. Method: a damaged file
// is logged while the client finds the service, and the function finds the same service.
func TestALogThatUsesTheClient(t *testing.T) {
	folder, client, logged := t.TempDir(), make(chan *Client, 1), make(chan error)
	if err := os.WriteFile(filepath.Join(folder, nameOfOrders), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	change := func(c *Config) {
		c.CacheDir = folder
		c.Logf = func(string, ...any) {
			_, err := (<-client).Service("orders").Find(context.Background())
			logged <- err
		}
	}
	made, _, _ := testClient(t, change, func(asked) (int, string, map[string]string) { return 200, listOf("a"), nil })
	client <- made
	list, err := made.Service("orders").Find(context.Background())
	equal(t, "found", []any{idsOf(list), err}, []any{"a", nil})
	equal(t, "found by the log", <-logged, nil)
	equal(t, "closed, and so nothing writes to the folder", made.Close(context.Background()), nil)
}

// Goal: after each failed write, the cache waits longer before the next one. Method: reads the time of the next write
// after several failures, and after a success.
func TestFailedWritesAreTriedLessOften(t *testing.T) {
	var files writeSchedule
	equal(t, "at once", files.next(), time.Duration(0))
	for _, wanted := range []time.Duration{1, 2, 4, 8, 16, 32, 60, 60} {
		files.tried(time.Hour, false)
		equal(t, "after a failure", files.next()-time.Hour, wanted*time.Second)
	}
	files.tried(time.Hour, true)
	equal(t, "after a success", files.next()-time.Hour, time.Second)
}

const (
	nameOfOrders = "service-orders-1c168adb00d208e4.jsonl"
	sumOfNoNodes = "acf2fa576acb702442f9d0101673354c398db67315c066ca48be8db8e0d2c75b"
)
