package muster

import (
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	nodesMax         = 64
	registrationsMax = 64
	servicesMax      = 256
	responseBytesMax = 64 << 20
	defaultNode      = "http://127.0.0.1:8761"
	durationMax      = 100 * 24 * time.Hour
)

var aliasName = regexp.MustCompile(`^[a-z][a-z0-9_-]*$`)

// Config has the settings of a client; docs/clients/overview.md explains each. Fields that are zero have their defaults.
type Config struct {
	// Nodes are the URLs of some nodes, such as http://HOST:PORT, at most 64. The client discovers the others. The default
	// is the variable MUSTER_NODES, which has URLs separated by commas, else http://127.0.0.1:8761.
	Nodes []string
	// ClientID determines the order of nodes for this client. Default: 128 random bits.
	ClientID string
	// CacheDir is a folder in which lists survive a restart of the program, or "none". The default is the variable
	// MUSTER_CACHE_DIR, else muster in [os.UserCacheDir], unless all nodes are on loopback.
	CacheDir string
	// NoWatch makes the client poll only. By default it follows a stream of changes, and polls only while none works.
	NoWatch bool

	// Token is the token for the nodes. Or give TokenFile, which is read before each request. If both are empty, the
	// client uses the variable MUSTER_TOKEN or MUSTER_TOKEN_FILE.
	Token     Token
	TokenFile string
	// CAFile is a PEM file with the certificate authorities that nodes may use. The default is the variable
	// MUSTER_CA_FILE, else the authorities of the system.
	CAFile string
	// CertificateFile and KeyFile are PEM files with a client certificate and its key. If both are empty, the client
	// uses the variables MUSTER_CERTIFICATE_FILE and MUSTER_KEY_FILE.
	CertificateFile, KeyFile string

	// If ReadyTimeout or Drain is negative, the client does not wait at all.

	Poll           time.Duration // time between polls of a service, and between signs of life of the stream. Default 5 s
	Peers          time.Duration // time between requests for the nodes of the cluster. Default 5 min
	ConnectTimeout time.Duration // time limit to resolve the name of a node and to connect. Default 500 ms
	RequestTimeout time.Duration // time limit of a request, to the last byte of its response. Default 2 s
	Retry          time.Duration // first back-off of writes. Default 250 ms
	Quarantine     time.Duration // how long a node gets no requests after its first failure. Default 1 s
	QuarantineMax  time.Duration // maximum quarantine. Default 60 s
	ReadyTimeout   time.Duration // how long Register and the first Find of a service wait. Default 3 s
	Preserve       time.Duration // how long to preserve instances that disappear for no known reason. Default: the lease duration of each
	EjectAfter     int           // failed calls in a row that eject an endpoint. Default 3
	Eject          time.Duration // length of the first ejection. Default 10 s
	EjectMax       time.Duration // maximum length of an ejection. Default 5 min
	Drain          time.Duration // how long Close keeps instances OUT_OF_SERVICE before it cancels them. Default 6 s
	StopTimeout    time.Duration // time limit of the rest of the shutdown. Default 2 s

	// Zone makes the policy Automatic prefer the instances of this zone. Default: none.
	Zone string
	// WarmUp is the time in which the weight of a new instance grows, except for ConsistentHash. Default: none.
	WarmUp time.Duration
	// CallConnectTimeout is the time limit to connect to an instance, with the TLS handshake. Default 1 s.
	CallConnectTimeout time.Duration
	// AttemptTimeout is the time limit of one attempt of RoundTripper, until the head of the response. Default: none.
	AttemptTimeout time.Duration
	// Aliases gives host names to services whose names do not fit into a URL: {"orders": "dev@@shop@@orders"}.
	Aliases map[string]string

	// Transport sends the requests. Set it to use your own TLS settings. It must not follow redirects.
	// ConnectTimeout, CAFile, CertificateFile and KeyFile have no effect on it. Default: a transport without proxies.
	Transport http.RoundTripper
	// WallClock returns the time for incarnations and the dates of files. Default: time.Now.
	WallClock func() time.Time
	// Logf logs problems that the program can ignore. It must return soon. Default: log.Printf.
	Logf func(format string, arguments ...any)

	// CallerName is the name under which nodes show this program among the callers of the services that it finds.
	// Default: the services that the client has registered.
	CallerName string

	place cachePlace // set by complete, while it has the token
}

// complete returns the settings with all defaults, or an error.
func (c Config) complete() (_ Config, err error) {
	if err := c.completeNodes(); err != nil {
		return c, err
	}
	if c.ClientID == "" {
		c.ClientID = fmt.Sprintf("%016x%016x", rand.Uint64(), rand.Uint64())
	}
	for _, one := range []struct {
		name     string
		value    *time.Duration
		standard time.Duration
		orNone   bool
	}{
		{"Poll", &c.Poll, 5 * time.Second, false}, {"Peers", &c.Peers, 5 * time.Minute, false},
		{"ConnectTimeout", &c.ConnectTimeout, 500 * time.Millisecond, false},
		{"RequestTimeout", &c.RequestTimeout, 2 * time.Second, false}, {"Retry", &c.Retry, 250 * time.Millisecond, false},
		{"Quarantine", &c.Quarantine, time.Second, false}, {"QuarantineMax", &c.QuarantineMax, time.Minute, false},
		{"ReadyTimeout", &c.ReadyTimeout, 3 * time.Second, true}, {"Preserve", &c.Preserve, 0, false},
		{"Eject", &c.Eject, 10 * time.Second, false}, {"EjectMax", &c.EjectMax, 5 * time.Minute, false},
		{"Drain", &c.Drain, 6 * time.Second, true}, {"StopTimeout", &c.StopTimeout, 2 * time.Second, false},
		{"CallConnectTimeout", &c.CallConnectTimeout, time.Second, false}, {"AttemptTimeout", &c.AttemptTimeout, 0, false},
		{"WarmUp", &c.WarmUp, 0, false},
	} {
		switch {
		case *one.value == 0:
			*one.value = one.standard
		case *one.value < 0 && one.orNone:
			*one.value = 0
		case *one.value < 0 || *one.value > durationMax:
			return c, faultf(ErrInvalid, "%s is %v; give 0 for the default, or up to %v", one.name, *one.value, durationMax)
		}
	}
	aliases := map[string]string{} // a copy, since the program may change its map later
	for host, service := range c.Aliases {
		if aliases[host], err = serviceKey(service); err != nil || !aliasName.MatchString(host) || host == "localhost" {
			return c, faultf(ErrInvalid, "Aliases has %q for %q; give a host name in lower case, without dots, and a service", host, service)
		}
	}
	c.Aliases = aliases
	if _, err := serviceKey(c.CallerName); c.CallerName != "" && err != nil {
		return c, faultf(ErrInvalid, "CallerName: %v", err)
	}
	if c.EjectAfter == 0 {
		c.EjectAfter = 3
	}
	if c.EjectAfter < 0 {
		return c, faultf(ErrInvalid, "EjectAfter is %d; give a number of failures, or 0 for the default", c.EjectAfter)
	}
	if c.CacheDir == "" {
		c.CacheDir = os.Getenv("MUSTER_CACHE_DIR")
	}
	if c.WallClock == nil {
		c.WallClock = time.Now
	}
	if c.Logf == nil {
		c.Logf = log.Printf
	}
	if err := c.completeCredentials(); err != nil {
		return c, err
	}
	c.place = c.cachePlace()
	err = c.completeTransport()
	return c, err
}

func (c *Config) completeNodes() error {
	given := c.Nodes
	if len(given) == 0 {
		for _, one := range strings.Split(os.Getenv("MUSTER_NODES"), ",") {
			if one = strings.TrimSpace(one); one != "" {
				given = append(given, one)
			}
		}
	}
	if len(given) == 0 {
		given = []string{defaultNode}
	}
	c.Nodes = nil
	for _, one := range given {
		node, err := nodeURL(one)
		if err != nil {
			return err
		}
		if !slices.Contains(c.Nodes, node) {
			c.Nodes = append(c.Nodes, node)
		}
	}
	if len(c.Nodes) > nodesMax {
		return faultf(ErrInvalid, "Nodes has %d URLs; give at most %d, the client discovers the others", len(c.Nodes), nodesMax)
	}
	return nil
}

// names reports whether one of these nodes is configured. A cache file without a configured node belongs to another
// cluster.
func (c *Config) names(nodes []string) bool {
	for _, one := range nodes {
		if slices.Contains(c.Nodes, one) {
			return true
		}
	}
	return false
}

// anyHTTPS reports whether one of these URLs has the scheme https.
func anyHTTPS(urls ...string) bool {
	for _, one := range urls {
		if strings.HasPrefix(strings.ToLower(one), "https:") {
			return true
		}
	}
	return false
}

// nodePattern matches a scheme, a name or an address, and perhaps a port.
var nodePattern = regexp.MustCompile(`^(?i:https?)://(?:\[([0-9A-Fa-f:.]+)\]|[A-Za-z0-9._-]{1,253})(?::([1-9][0-9]{0,4}))?/?$`)

// nodeURL returns the URL of a node in the form in which URLs are compared: without a trailing slash.
func nodeURL(text string) (string, error) {
	if strings.Contains(text, "@") { // the error must not show the password
		return "", faultf(ErrInvalid, "the URL of a node has a user; write https://HOST:PORT, and use the setting Token")
	}
	found := nodePattern.FindStringSubmatch(text)
	if found != nil {
		ipv6, port := found[1], found[2]
		number, err := strconv.ParseUint(port, 10, 16)
		if (ipv6 == "" || (strings.Contains(ipv6, ":") && net.ParseIP(ipv6) != nil)) && (port == "" || err == nil && number > 0) {
			return strings.TrimSuffix(text, "/"), nil
		}
	}
	return "", faultf(ErrInvalid, "%.300q is not the URL of a node; write http://HOST:PORT, without a path, a user or blanks", text)
}

// serviceKey returns the name of a service in lower case, which is the form in which names are compared.
func serviceKey(service string) (string, error) {
	if !isName(service, 255) || strings.ContainsAny(service, `/\`) {
		return "", faultf(ErrInvalid, "%.300q is not the name of a service; give 1 to 255 bytes of text, without slashes and control characters", service)
	}
	if utf8.RuneCountInString(service) != len(service) {
		return service, nil // nodes convert names that are not ASCII
	}
	return strings.ToLower(service), nil
}

func checkInstance(id string) error {
	if !isName(id, 512) {
		return faultf(ErrInvalid, "%.600q is not the id of an instance; give 1 to 512 bytes of UTF-8 without control characters", id)
	}
	return nil
}

func isName(text string, bytesMax int) bool {
	isControl := func(one rune) bool { return one < ' ' || one == 0x7f }
	return text != "" && text != "." && text != ".." && len(text) <= bytesMax && utf8.ValidString(text) &&
		strings.IndexFunc(text, isControl) < 0
}

// escaped encodes a text for a path or a query: all characters but letters, digits and -._~ become percent escapes.
func escaped(text string) string {
	return strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
}
