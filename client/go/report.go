package muster

import (
	"strings"
	"time"
)

// What a node accepts for one service.
const (
	ejectedPerReport = 100
	countMax         = 1_000_000_000
)

// serviceReport is what a balancer has observed, in the form of the API.
type serviceReport struct {
	Service string        `json:"service"`
	Ejected []string      `json:"ejected"`
	Calls   []*groupCalls `json:"calls,omitempty"`
}

// groupCalls counts the attempts that have ended at one group of a split.
type groupCalls struct {
	Version  *string `json:"version"` // nil for the others
	Calls    int     `json:"calls"`
	Failures int     `json:"failures"`
}

// observations is what a balancer keeps for its next report. The lock of the balancer guards it.
type observations struct {
	expect     func(from *balancer, within time.Duration) // makes that report due; nil if nobody sends it
	calls      map[string]*groupCalls                     // by the name of the group
	hadEjected bool                                       // whether the last report has named endpoints
}

// reportWithin asks for a report. b.mu is locked, like for count.
func (b *balancer) reportWithin(within time.Duration) {
	if b.observed.expect != nil {
		b.observed.expect(b, within)
	}
}

// count adds an attempt to the next report.
func (b *balancer) count(group string, failed bool) {
	if b.observed.calls == nil {
		b.observed.calls = map[string]*groupCalls{}
		b.reportWithin(reportPeriod)
	}
	counts := b.observed.calls[group]
	if counts == nil {
		if len(b.observed.calls) == splitGroupsMax {
			return
		}
		counts = &groupCalls{}
		if version, isVersion := strings.CutPrefix(group, versionPrefix); isVersion {
			counts.Version = &version
		}
		b.observed.calls[group] = counts
	}
	if counts.Calls < countMax {
		if counts.Calls++; failed {
			counts.Failures++
		}
	}
}

// takeReport returns the report, and begins to count anew. It returns false if the nodes need not hear it.
func (b *balancer) takeReport() (serviceReport, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	report, now := serviceReport{Service: b.update().Service, Ejected: []string{}}, b.clock.now()
	for _, one := range b.targets {
		// An endpoint that has returned stays in the report until it succeeds, for a while. Else one that always fails
		// would flicker.
		if len(report.Ejected) < ejectedPerReport && b.groups[0].ejections[one].lastsOrEndedWithin(b.config.Eject, now) {
			report.Ejected = append(report.Ejected, one.endpoint.ID)
		}
	}
	for _, group := range sortedKeys(b.observed.calls) {
		report.Calls = append(report.Calls, b.observed.calls[group])
	}
	matters := b.observed.hadEjected || len(report.Ejected) > 0 || len(report.Calls) > 0
	b.observed.calls, b.observed.hadEjected = nil, len(report.Ejected) > 0
	return report, matters
}
