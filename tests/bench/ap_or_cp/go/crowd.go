package main

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"
)

const (
	crowdClients = 30
	crowdTick    = 5 * time.Millisecond
)

// A write changes one entry of the registry, which no sample reads.
type write func(ctx context.Context, value string) error

// crowd offers so many writes a second, but skips those that are due while `waiting` have no answer. It reports how
// many a second it has sent, and how many succeeded in time.
func crowd(writers []write, rate, waiting, seconds int) {
	var open, served atomic.Int64
	due, offered := 0, 0
	for began := time.Now(); time.Since(began).Seconds() < float64(seconds); time.Sleep(crowdTick) {
		until := int(time.Since(began).Seconds() * float64(rate))
		if due < until-rate { // a starved crowd that tried to catch up would fall further behind
			due = until
		}
		for ; due < until; due++ {
			if open.Load() >= int64(waiting) {
				continue
			}
			open.Add(1)
			go func(send write) {
				defer open.Add(-1)
				ctx, cancel := context.WithTimeout(context.Background(), patience)
				defer cancel()
				if send(ctx, strconv.FormatInt(time.Now().UnixNano(), 10)) == nil {
					served.Add(1)
				}
			}(writers[offered%len(writers)])
			offered++
		}
	}
	report(map[string]any{"offered": offered / seconds, "served": int(served.Load()) / seconds})
}
