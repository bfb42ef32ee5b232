package main

import (
	"bytes"
	"fmt"
	"sort"
	"strings"
	"time"
)

// An overloaded node may postpone two deltas, so a change can take three intervals and the requests' delays.
const changeDelayMax = 4 * interval

// KeptList has the status of each instance, as a Eureka client keeps it.
type KeptList map[Instance]string

// textAfter returns the JSON string that begins after the first `mark`, and the text after it.
func textAfter(text []byte, mark string) (value, rest []byte) {
	_, rest, _ = bytes.Cut(text, []byte(mark))
	value, rest, _ = bytes.Cut(rest, []byte(`"`))
	return value, rest
}

// apply takes the instances of a list or a delta, and returns how many it has added or changed. The marks begin with
// rare letters, which makes the search several times faster.
func (l KeptList) apply(document []byte) (added int) {
	for {
		place, rest := numberAfter(document, `Id":"`) // instanceId
		if rest == nil {
			return added
		}
		generation, rest := numberAfter(rest, ".")
		status, rest := textAfter(rest, `status":"`)
		action, rest := textAfter(rest, `Type":"`) // actionType
		if instance := (Instance{int32(place), int32(generation)}); string(action) == "DELETED" {
			delete(l, instance)
		} else {
			l[instance] = string(status)
			added++
		}
		document = rest
	}
}

func (l KeptList) hash() string {
	counts, parts := map[string]int{}, []string{}
	for _, status := range l {
		counts[status]++
	}
	for status, count := range counts {
		parts = append(parts, fmt.Sprintf("%s_%d_", status, count))
	}
	sort.Strings(parts)
	return strings.Join(parts, "")
}

// wrongEntries counts the missing and the dead instances, at the places whose last change must have arrived by now.
func (l KeptList) wrongEntries(fleet *Fleet) (wrong int) {
	isSettled := func(place int) bool {
		replaced := time.Duration(fleet.places[place].replacedAt.Load())
		return replaced < now()-changeDelayMax && startOf(place) < now()-changeDelayMax
	}
	for place := range fleet.places {
		if isSettled(place) && l[fleet.instanceAt(place)] != "UP" {
			wrong++
		}
	}
	for instance := range l {
		if place := int(instance.place); isSettled(place) && instance != fleet.instanceAt(place) {
			wrong++
		}
	}
	return wrong
}
