package muster

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
)

const (
	othersGroup    = "others"
	versionPrefix  = "version " // of the names of all other groups
	wholeShare     = 100_00     // in hundredths of a percent
	splitGroupsMax = 17         // that a node allows: 16 versions, and the others
)

// share is what the nodes say about an instance while its service has a split. The zero value means that it has none.
type share struct {
	hundredths int    // of a percent of all calls, for the whole group
	group      string // its name
	guarded    bool   // whether the nodes judge the version by the reports of its callers
}

var sharePattern = regexp.MustCompile(`^([0-9]{1,3}(?:\.[0-9]{1,2})?) (\S+)$`)

// shareOf reads the metadata "muster-share", such as "5 version".
func shareOf(metadata map[string]string) share {
	parts := sharePattern.FindStringSubmatch(metadata["muster-share"])
	if parts == nil {
		return share{}
	}
	percent, _ := strconv.ParseFloat(parts[1], 64) // the pattern allows only numbers
	hundredths, kind := int(math.Round(percent*100)), parts[2]
	switch {
	case hundredths == 0 || hundredths > wholeShare:
		return share{}
	case kind == othersGroup:
		return share{hundredths: hundredths, group: othersGroup}
	}
	return share{hundredths: hundredths, group: versionPrefix + metadata["version"], guarded: kind == "guarded"}
}

func (s share) valid() bool { return s.hundredths > 0 }

// shareGroup has the candidates of one version, or the others. A policy picks among them as if they were the service.
type shareGroup struct {
	kind
	share share // of its first candidate
}

func (g *shareGroup) has(one *target) bool { return one.share.group == g.share.group }

// split has the groups of the candidates for one kind of call.
type split struct {
	groups []*shareGroup // sorted by name
	owners owners        // of the keys, among the groups
}

// splitOf returns nil unless every candidate has a share. A group that was in the previous split keeps its place in the
// rotation. The previous split may be nil.
func (b *balancer) splitOf(candidates []*target, before *split) *split {
	if len(candidates) == 0 || slices.ContainsFunc(candidates, func(one *target) bool { return !one.share.valid() }) {
		return nil
	}
	if !b.hasSplitTurn {
		b.splitTurn, b.hasSplitTurn = b.rng.uniform(0, 1), true
	}
	byName := map[string]*shareGroup{}
	for _, one := range candidates {
		if byName[one.share.group] == nil {
			byName[one.share.group] = &shareGroup{share: one.share}
		}
		byName[one.share.group].targets = append(byName[one.share.group].targets, one)
	}
	made := &split{}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		group := byName[name]
		if old := before.named(name); old != nil {
			group.turn, group.nearTurn = old.turn, old.nearTurn
		} else {
			group.beginTurns(b.rng)
		}
		made.groups = append(made.groups, group)
		made.owners.instances = append(made.owners.instances, hashedOf(name, group.share.hundredths))
	}
	return made
}

// named returns the group with this name, or nil.
func (s *split) named(name string) *shareGroup {
	if s != nil {
		for _, group := range s.groups {
			if group.share.group == name {
				return group
			}
		}
	}
	return nil
}

// divide gives each group its part of the endpoints that are in use, and of those in the zone of the client.
func (s *split) divide(inUse, near *pool) {
	for _, group := range s.groups {
		group.inUse, group.near = poolOf(inUse.targets, group.has), poolOf(near.targets, group.has)
	}
}

// narrow picks the group for a call. It returns that, and its part of the usable endpoints, which are not empty. b.mu is
// locked.
func (b *balancer) narrow(of *kind, usable *pool, how choice) (*kind, *pool) {
	groups := of.split.groups
	parts := make([]*pool, 0, splitGroupsMax)
	for _, group := range groups {
		if usable == of.inUse {
			parts = append(parts, group.inUse)
		} else {
			parts = append(parts, poolOf(usable.targets, group.has))
		}
	}
	var at int
	switch {
	case how.policy == ConsistentHash:
		at = of.split.ownerOf(how.key, parts)
	case len(how.tried) > 0: // a retry takes no turn, so that first attempts keep their shares
		at = of.split.at(b.rng.uniform(0, 1), parts)
	default:
		_, b.splitTurn = math.Modf(b.splitTurn + (math.Phi - 1))
		at = of.split.at(b.splitTurn, parts)
	}
	return &groups[at].kind, parts[at]
}

// at returns the position of the group at this point, from 0 to 1, of the shares of the groups with usable endpoints.
func (s *split) at(point float64, usable []*pool) int {
	total := 0
	for at, group := range s.groups {
		if !usable[at].empty() {
			total += group.share.hundredths
		}
	}
	sum, found := 0, 0
	for at, group := range s.groups {
		if !usable[at].empty() && float64(sum) <= point*float64(total) {
			sum, found = sum+group.share.hundredths, at
		}
	}
	return found
}

// ownerOf returns the position of the group that owns a key, or of another one if that has no usable endpoint.
func (s *split) ownerOf(key string, usable []*pool) int {
	for slot := range slotsOf(key) {
		if at := s.owners.find(slot); !usable[at].empty() {
			return at
		}
	}
	return s.at(0, usable)
}
