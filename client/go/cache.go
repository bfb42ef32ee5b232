package muster

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

const (
	cacheFormat   = 1
	fileBytesMax  = 64 << 20
	slugLength    = 60
	nodesFile     = "nodes.jsonl"
	kindOfNodes   = "nodes"
	kindOfService = "service"
	unfinishedAge = time.Hour // no write takes longer than this
	forgottenAge  = 30 * 24 * time.Hour
	listAgeMax    = 24 * time.Hour // of a list in the default folder
	writesApart   = time.Second    // the shortest time between two writes of one file
	failuresApart = time.Minute    // the longest time between two attempts, after many failures
)

var (
	unfinished = regexp.MustCompile(`^\.(service-[a-z0-9._-]*-[0-9a-f]{16}|nodes)\.jsonl\.[0-9]+\.[0-9a-f]{8}$`)
	ofCluster  = regexp.MustCompile(`-[0-9a-f]{16}\.jsonl$`)
	ofService  = regexp.MustCompile(`^service-[a-z0-9._-]*-[0-9a-f]{16}\.jsonl$`)
)

// writeSchedule determines when a file may be written next. Each further failure in a row doubles the wait.
type writeSchedule struct {
	begun    bool
	at       time.Duration // the time of the last attempt
	failures int           // failed attempts in a row
}

func (p *writeSchedule) tried(at time.Duration, written bool) {
	p.begun, p.at = true, at
	if p.failures++; written {
		p.failures = 0
	}
}

// next returns the earliest time of the next write.
func (p *writeSchedule) next() time.Duration {
	if !p.begun {
		return 0
	}
	return p.at + doubled(writesApart, p.failures-1, failuresApart)
}

// cache reads and writes the files in the cache folder, so that lists survive a restart. Without a folder it does
// nothing. Its methods return no errors; they count and log them, except those of the default folder. Only one
// goroutine uses each file.
type cache struct {
	cachePlace
	nodes []string // the configured ones
	logf  func(string, ...any)

	mu                      sync.Mutex // guards the fields below
	writes, errors, ignored int64
	lastError               string
	failing                 bool
}

func (c *cache) addTo(stats *Stats) {
	c.mu.Lock()
	defer c.mu.Unlock()
	stats.CacheWrites, stats.CacheErrors, stats.CacheIgnored, stats.LastCacheError = c.writes, c.errors, c.ignored, c.lastError
}

// cacheName returns the name of the file for a service. The name of the service must be in lower case.
func cacheName(service string) string {
	slug := []byte(service)
	if len(slug) > slugLength {
		slug = slug[:slugLength]
	}
	for at, one := range slug {
		if !(one >= 'a' && one <= 'z' || one >= '0' && one <= '9' || one == '.' || one == '-') {
			slug[at] = '_'
		}
	}
	return fmt.Sprintf("service-%s-%s.jsonl", slug, shortHash(service))
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:8])
}

// ownName adds the cluster to the name of a file.
func (c *cache) ownName(name string) string {
	extension := filepath.Ext(name)
	return strings.TrimSuffix(name, extension) + "-" + c.cluster + extension
}

// newest returns the newest valid document of this cluster, or nil. Here and in write, the name is without the cluster.
func (c *cache) newest(name, kind string) []byte {
	if !c.keeps(kind) {
		return nil
	}
	entries, _ := os.ReadDir(c.folder) // there may be no folder yet
	var found []fs.FileInfo
	for _, entry := range entries {
		if entry.Name() != name && ofCluster.ReplaceAllString(entry.Name(), ".jsonl") != name {
			continue
		}
		if info, err := entry.Info(); err == nil && (!c.isDefault || info.Name() == c.ownName(name) && belongsToThisUser(info)) {
			found = append(found, info)
		}
	}
	sort.Slice(found, func(a, b int) bool { return found[a].ModTime().After(found[b].ModTime()) })
	for _, file := range found {
		document := c.read(file.Name(), kind)
		for _, node := range textsOf(objectOf(document)["nodes"]) {
			if slices.Contains(c.nodes, node) {
				return document
			}
		}
	}
	return nil
}

// read returns the document of a file, or nil if there is no valid file.
func (c *cache) read(name, kind string) []byte {
	text, err := readFile(filepath.Join(c.folder, name))
	var document []byte
	if err == nil {
		document, err = unpacked(text, kind)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.ignore(name, err)
	}
	return document
}

func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("it is not a file") // reading a pipe could take for ever
	}
	if info.Size() > fileBytesMax {
		return nil, fmt.Errorf("it is larger than %d bytes", fileBytesMax)
	}
	return os.ReadFile(path)
}

func (c *cache) ignore(name string, err error) {
	if c.isDefault {
		return
	}
	c.mu.Lock()
	c.ignored++
	c.lastError = fmt.Sprintf("ignoring the cache file %s: %v; the next response replaces it", filepath.Join(c.folder, name), err)
	text := c.lastError
	c.mu.Unlock()
	go c.logf("muster: %s", text) // it may use the client, which waits for the end of this read
}

// write replaces a file and returns whether that succeeded. It logs a failure only if the write before succeeded.
func (c *cache) write(name, kind string, document []byte) bool {
	if !c.keeps(kind) {
		return true
	}
	err := c.replace(name, kind, document)
	if err != nil && c.isDefault {
		return false
	}
	c.mu.Lock()
	first := !c.failing
	c.failing = err != nil
	if err == nil {
		c.writes++
		c.mu.Unlock()
		return true
	}
	c.errors++
	c.lastError = fmt.Sprintf("cannot write %s in the cache folder %s: %v; lists are kept in memory only. "+
		"Make the folder writable, free some space, or set CacheDir to another folder", name, c.folder, err)
	text := c.lastError
	c.mu.Unlock()
	if first {
		c.logf("muster: %s", text)
	}
	return false
}

func (c *cache) replace(name, kind string, document []byte) error {
	content, err := packed(kind, document)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(c.folder, 0o700); err != nil {
		return err
	}
	unfinishedFile := filepath.Join(c.folder, fmt.Sprintf(".%s.%d.%08x", name, os.Getpid(), rand.Uint32()))
	defer os.Remove(unfinishedFile) // unless it was renamed
	if err := writeNew(unfinishedFile, content); err != nil {
		return err
	}
	if err := os.Rename(unfinishedFile, filepath.Join(c.folder, c.ownName(name))); err != nil {
		return err
	}
	folder, err := os.Open(c.folder)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

// sweep removes old files that no client needs: unfinished writes of killed processes, and unused lists.
func (c *cache) sweep() {
	entries, _ := os.ReadDir(c.folder) // there may be no folder, or not yet
	for _, entry := range entries {
		age := unfinishedAge
		if ofService.MatchString(entry.Name()) {
			age = forgottenAge
		} else if !unfinished.MatchString(entry.Name()) {
			continue
		}
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() && time.Since(info.ModTime()) > age {
			os.Remove(filepath.Join(c.folder, entry.Name()))
		}
	}
}

func writeNew(path string, content []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer file.Close() // Sync reports all errors of writing
	if _, err := file.Write(content); err != nil {
		return err
	}
	return file.Sync()
}

type cacheHead struct {
	Format int    `json:"format"`
	Kind   string `json:"kind"`
	Bytes  int    `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// packed returns the content of a file. The document must have no line breaks.
func packed(kind string, document []byte) ([]byte, error) {
	sum := sha256.Sum256(document)
	head, _ := json.Marshal(cacheHead{cacheFormat, kind, len(document), hex.EncodeToString(sum[:])}) // it cannot fail
	if len(head)+len(document)+2 > fileBytesMax {
		return nil, fmt.Errorf("the file would have %d bytes; at most %d are allowed", len(document), fileBytesMax)
	}
	return bytes.Join([][]byte{head, document, nil}, []byte("\n")), nil
}

// unpacked returns the document of a file. It returns an error unless the file is complete and of this kind.
func unpacked(text []byte, kind string) ([]byte, error) {
	first, rest, _ := bytes.Cut(text, []byte("\n"))
	var head cacheHead
	if json.Unmarshal(first, &head) != nil || head.Format != cacheFormat || head.Kind != kind {
		return nil, fmt.Errorf("it is not a file of kind %s and format %d", kind, cacheFormat)
	}
	document := bytes.TrimSuffix(rest, []byte("\n"))
	sum := sha256.Sum256(document)
	if len(document) == len(rest) || head.Bytes != len(document) || head.SHA256 != hex.EncodeToString(sum[:]) {
		return nil, errors.New("it is incomplete or damaged")
	}
	if !utf8.Valid(document) || objectOf(document) == nil {
		return nil, errors.New("its second line is not a JSON object")
	}
	return document, nil
}
