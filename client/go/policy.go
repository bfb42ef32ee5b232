package muster

// Policy decides which endpoint gets a call. No policy uses ejected endpoints.
type Policy string

// The policies.
const (
	// Automatic is a round robin by weight, until an endpoint fails, hangs or is much slower than usual.
	// It is the default of Call.
	Automatic Policy = "automatic"
	// LeastActive picks the one of two random endpoints that has fewer calls in flight, relative to its weight.
	LeastActive Policy = "least_active"
	// Adaptive picks at random by weight. Endpoints whose calls fail get fewer calls.
	Adaptive Policy = "adaptive"
	// ConsistentHash picks the same endpoint for the same Key, in all programs.
	ConsistentHash Policy = "consistent_hash"
	// RoundRobin picks one endpoint after another, by weight. It is the default of Pick.
	RoundRobin Policy = "round_robin"
	// Random picks at random by weight.
	Random Policy = "random"
)

// PickOption changes how Service.Pick and Service.Call pick an endpoint.
type PickOption func(*choice)

type choice struct {
	policy   Policy
	key      string
	keyed    bool
	secure   bool
	metadata map[string]string
	except   []string  // ids of endpoints that the program cannot use
	pinned   *Endpoint // the one that a redirect names; no other one may get the call
	tried    []string  // ids of the endpoints of earlier attempts
	sent     int       // earlier attempts that did not end as NotSent
}

// Use picks by this policy.
func Use(policy Policy) PickOption { return func(c *choice) { c.policy = policy } }

// Key picks by ConsistentHash the endpoint that owns this key, such as the id of a user. With another policy the key has
// no effect.
func Key(key string) PickOption { return func(c *choice) { c.key, c.keyed = key, true } }

// Secure picks among the endpoints with a SecurePort.
func Secure() PickOption { return func(c *choice) { c.secure = true } }

// Metadata picks among the endpoints with this metadata. An empty value means: without this metadata. Several of these
// options select the endpoints that have all values.
func Metadata(name, value string) PickOption {
	return func(c *choice) {
		if c.metadata == nil {
			c.metadata = map[string]string{}
		}
		c.metadata[name] = value
	}
}

// Except does not pick the endpoints with these ids, such as those to which the program has no connection.
func Except(ids ...string) PickOption {
	return func(c *choice) { c.except = append(c.except, ids...) }
}

func choiceOf(standard Policy, options []PickOption) (choice, error) {
	var how choice
	for _, option := range options {
		option(&how)
	}
	if how.policy == "" {
		if how.policy = standard; how.keyed {
			how.policy = ConsistentHash
		}
	}
	switch how.policy {
	case Automatic, LeastActive, Adaptive, RoundRobin, Random:
		return how, nil
	case ConsistentHash:
		if how.keyed {
			return how, nil
		}
		return how, faultf(ErrInvalid, "%s needs a key; give one with the option Key", ConsistentHash)
	}
	return how, faultf(ErrInvalid, "there is no policy %.100q; use %s, %s, %s, %s, %s or %s", string(how.policy),
		Automatic, LeastActive, Adaptive, ConsistentHash, RoundRobin, Random)
}
