package muster

import "time"

const lossMin = 2 // it is normal that a single instance disappears

// suspicious reports whether a response looks like that of a node that has lost its data.
func (v *view) suspicious(response map[string]*Endpoint) bool {
	lost, anew, preserved := 0, 0, false
	for id, one := range v.known {
		if listed := response[id]; listed == nil {
			_, before := v.preserved[id]
			lost, preserved = lost+1, preserved || before
		} else if listed.registeredAt != one.registeredAt {
			anew++
		}
	}
	if lost == 0 || len(response) == 0 {
		return lost > 0
	}
	return !v.old && (preserved || (lost+anew >= lossMin && 2*(lost+anew) > len(v.known)))
}

// forget drops the instances that the response lacks, if the causes of their latest events explain that.
func (v *view) forget(causes map[string]string, response map[string]*Endpoint) {
	if len(causes) == 0 {
		return
	}
	known := make(map[string]*Endpoint, len(v.known))
	for id, one := range v.known {
		if response[id] == nil && explains(causes[id], response) {
			delete(v.preserved, id)
		} else {
			known[id] = one
		}
	}
	v.set(known)
}

func explains(cause string, response map[string]*Endpoint) bool {
	switch cause {
	case "cancelled", "preservation_expired", "preservation_released":
		return true
	}
	return cause == "expired" && len(response) > 0
}

// accept replaces the list with the response. If that is suspicious, the instances that it lacks stay until their time
// is over.
func (v *view) accept(response map[string]*Endpoint, now time.Duration) {
	known, preserved := copyOf(response), map[string]time.Duration{}
	if v.suspicious(response) {
		for id, one := range v.known {
			lasted, again := v.preserved[id]
			if again {
				lasted += min(now-v.confirmed, 2*v.poll)
			}
			if response[id] == nil && lasted < v.preserveTimeOf(one) {
				known[id], preserved[id] = one, lasted
			}
		}
	}
	v.set(known)
	if len(v.preserved)+len(preserved) > 0 {
		v.shown = nil
	}
	v.preserved, v.warned = preserved, v.warned && len(preserved) > 0
	v.lastResponse, v.confirmed, v.source, v.old = response, now, FromRegistry, false
}

func (v *view) preserveTimeOf(one *Endpoint) time.Duration {
	if v.preserve > 0 {
		return min(v.preserve, preserveMax)
	}
	return min(one.lease, preserveMax)
}
