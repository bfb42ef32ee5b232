package muster

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"math"
	"math/bits"
	"sort"
)

// The policy consistent_hash is rendezvous hashing with weights (Thaler and Ravishankar, 1998): each slot belongs to the
// instance with the best value. If an instance leaves, only its slots move. All languages compute the same numbers;
// client/CONTRACT.md explains them.
const (
	slotCount   = 1 << 20
	slotTries   = 32         // how many other slots the client tries if the owner of a key is ejected
	slotStep    = 0x9e3779b9 // 2^32 divided by the golden ratio, which spreads these slots
	logsPerUnit = 1024
)

// logs has log2(1 + i / 1024) in units of 2^-32.
var logs = func() (table [logsPerUnit + 1]uint64) {
	for i := range table {
		table[i] = uint64(math.Round(math.Log2(1+float64(i)/logsPerUnit) * (1 << 32)))
	}
	return table
}()

// mix is the last step of MurmurHash3.
func mix(h uint32) uint32 {
	h ^= h >> 16
	h *= 0x85ebca6b
	h ^= h >> 13
	h *= 0xc2b2ae35
	return h ^ h>>16
}

func slotOf(key string) uint32 { return mix(crc32.ChecksumIEEE([]byte(key))) % slotCount }

// slotsOf returns the slot of a key, and then those whose owners stand in for its own.
func slotsOf(key string) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		own := slotOf(key)
		for try, slot := uint32(1), own; yield(slot) && try <= slotTries; try++ {
			slot = mix(own+try*slotStep) % slotCount
		}
	}
}

// distance returns -log2(value / 2^32) in units of 2^-32.
func distance(value uint32) uint64 {
	zeros := bits.LeadingZeros32(value)
	fraction := uint64(value << zeros)
	i, rest := fraction>>21%logsPerUnit, fraction%(1<<21)
	return uint64(zeros+1)<<32 - logs[i] - (logs[i+1]-logs[i])*rest>>21
}

// owners finds the owner of each slot, and remembers it: 4 MiB for a service.
type owners struct {
	instances []hashed
	equal     bool    // whether all weights are equal
	known     []int32 // for each slot the position of its owner, plus 1; 0 if it is not known yet
}

// hashed is an instance with the first words of the SHA-256 of its id.
type hashed struct {
	a, b   uint32
	weight uint64
}

func hashedOf(id string, weight int) hashed {
	sum := sha256.Sum256([]byte(id))
	return hashed{binary.BigEndian.Uint32(sum[:]), binary.BigEndian.Uint32(sum[4:]), uint64(weight)}
}

func newOwners(targets []*target) *owners {
	o := &owners{instances: make([]hashed, len(targets)), equal: true, known: make([]int32, slotCount)}
	for at, one := range targets {
		o.instances[at] = hashedOf(one.endpoint.ID, one.fullWeight())
		o.equal = o.equal && o.instances[at].weight == o.instances[0].weight
	}
	return o
}

// of returns the position of the owner of a slot.
func (o *owners) of(slot uint32) int {
	if o.known[slot] == 0 {
		o.known[slot] = int32(o.find(slot)) + 1
	}
	return int(o.known[slot]) - 1
}

func (o *owners) find(slot uint32) int {
	best, most, nearest := 0, uint32(0), uint64(math.MaxUint64)
	for at := range o.instances {
		one := &o.instances[at]
		value := mix(mix(slot^one.a) + one.b)
		if value == 0 {
			value = 1
		}
		if o.equal {
			if value > most {
				best, most = at, value
			}
			continue
		}
		if from := distance(value); at == 0 || from*o.instances[best].weight < nearest*one.weight {
			best, nearest = at, from
		}
	}
	return best
}

// ownerOf returns the owner of a key. If that one is not usable, it returns the owner of another slot, so that the keys
// of an ejected endpoint spread over all others.
func (k *kind) ownerOf(key string, usable []*target) *target {
	if k.owners == nil {
		k.owners = newOwners(k.targets)
	}
	for slot := range slotsOf(key) {
		if owner := k.targets[k.owners.of(slot)]; includes(usable, owner) {
			return owner
		}
	}
	return usable[0]
}

// includes reports whether the targets, which are sorted by id, include this one.
func includes(targets []*target, one *target) bool {
	at := sort.Search(len(targets), func(i int) bool { return targets[i].endpoint.ID >= one.endpoint.ID })
	return at < len(targets) && targets[at] == one
}
