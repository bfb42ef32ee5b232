package muster

import "time"

// The part of a finder that gets its lists from a stream.

// tell uses a list of the stream, also while a poll waits for a node that hangs. Without a list, it confirms the last
// one. With replacesPolls, polls end, unless instances are preserved.
func (f *finder) tell(list *news, heard time.Duration, replacesPolls bool) {
	defer f.balancer.follow()
	f.mu.Lock()
	defer f.mu.Unlock()
	if list == nil {
		if f.watched {
			f.view.confirmed = max(heard, f.view.confirmed)
		}
		return
	}
	if !equalLists(list.endpoints, f.view.lastResponse) {
		f.view.tag = ""
	}
	f.view.forget(list.causes, list.endpoints)
	f.view.accept(list.endpoints, max(heard, f.view.confirmed))
	f.polled, f.watched = true, replacesPolls && len(f.view.preserved) == 0
	f.firstPollDone()
	offer(f.woken, struct{}{})
}

// isWatched reports whether the client uses the list of the stream.
func (f *finder) isWatched() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.watched
}

// unwatch makes the finder poll again.
func (f *finder) unwatch() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.watched = false
}
