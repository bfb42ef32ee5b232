package muster

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var onLoopback = regexp.MustCompile(`(?i)://((.*\.)?localhost\.?|127(\.[0-9]+)+|0\.0\.0\.0|\[([0:]+1?|::ffff:127\..*)\])(:[0-9]+)?$`)

// cachePlace is where a client keeps its lists. "The default folder" in client/CONTRACT.md has the rules.
type cachePlace struct {
	folder    string // empty if lists stay in memory
	cluster   string // the last part of the names of the client's files
	isDefault bool
}

// cachePlace needs complete nodes and credentials.
func (c *Config) cachePlace() cachePlace {
	nodes := strings.Join(slices.Sorted(slices.Values(c.Nodes)), " ")
	if c.CacheDir == "none" {
		return cachePlace{}
	}
	if c.CacheDir != "" {
		return cachePlace{folder: c.CacheDir, cluster: shortHash(nodes)}
	}
	caches, err := os.UserCacheDir()
	isRemote := func(node string) bool { return !onLoopback.MatchString(node) }
	if err != nil || !filepath.IsAbs(caches) || !slices.ContainsFunc(c.Nodes, isRemote) {
		return cachePlace{}
	}
	credential := string(c.Token)
	if c.TokenFile != "" { // the path stands for the token in the file, so that the lists outlast a rotation
		if credential, err = filepath.Abs(c.TokenFile); err != nil {
			return cachePlace{}
		}
	}
	return cachePlace{folder: filepath.Join(caches, "muster"), cluster: shortHash(nodes + "\n" + credential), isDefault: true}
}

// keeps reports whether the folder gets files of this kind.
func (p cachePlace) keeps(kind string) bool {
	return p.folder != "" && !(p.isDefault && kind == kindOfNodes)
}
