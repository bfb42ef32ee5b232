package muster

import (
	"context"
	"os"
	"os/signal"
	"sync"
	"syscall"
)

// closers counts the calls of CloseOnSIGTERM in this program that still wait for the signal or drain.
var closers struct {
	mu    sync.Mutex // guards the fields below
	count int
	raise bool // whether to send the signal again after the last close, so that it ends the program
	own   int  // contexts of NotifyContext: a program that has one ends by itself

	drains map[chan struct{}]bool // one for each call that has not drained yet, closed when it has or is undone
}

// CloseOnSIGTERM drains and cancels when SIGTERM arrives, and after that calls the function then. The program can serve
// requests meanwhile, and find services until Close. If then is nil, the signal ends the program as soon as all clients
// with this option have cancelled. A second SIGTERM takes effect at once. Call stop to undo this. Close undoes it only
// if then is nil, since a program that has left the registry early still needs its shutdown. The function of a closed
// client waits for the drains of the other clients.
//
// A program that waits for the signal itself uses NotifyContext instead.
func (c *Client) CloseOnSIGTERM(then func()) (stop func()) {
	signals, undone := make(chan os.Signal, 1), make(chan struct{})
	signal.Notify(signals, syscall.SIGTERM)
	closers.mu.Lock()
	closers.count++
	if closers.drains == nil {
		closers.drains = map[chan struct{}]bool{}
	}
	drain := make(chan struct{})
	closers.drains[drain] = true
	closers.mu.Unlock()
	go func() {
		select {
		case <-signals:
		case <-undone:
			if len(signals) == 0 { // a signal that arrived just before must not get lost
				endDrain(drain)
				closed(false)
				return
			}
		}
		signal.Stop(signals)
		if c.config.Drain > 0 { // Go does not tell whether the signal has other receivers
			c.config.Logf("muster: SIGTERM: draining for %v. If the program ends earlier, it has its own receiver of the signal; use NotifyContext there", c.config.Drain)
		}
		c.mu.Lock()
		wasClosed := c.closed
		c.mu.Unlock()
		c.leave()
		others := endDrain(drain)
		if wasClosed {
			for _, other := range others {
				<-other
			}
		}
		if then != nil {
			then()
		}
		closed(then == nil)
	}()
	var once sync.Once
	stop = func() {
		once.Do(func() {
			signal.Stop(signals)
			close(undone)
		})
	}
	if then == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.undoSIGTERM = append(c.undoSIGTERM, stop)
	}
	return stop
}

// NotifyContext replaces signal.NotifyContext in a program that has a shutdown of its own. When one of the signals
// arrives, it first drains and cancels, while the program still serves requests. Then the context ends. The program can
// find services until Close. Without signals it waits for SIGTERM and SIGINT.
// A second signal takes effect at once. The context is the program's own receiver of the signals, so only stop or the
// parent releases them, and Close does not.
func (c *Client) NotifyContext(parent context.Context, signals ...os.Signal) (ctx context.Context, stop context.CancelFunc) {
	if len(signals) == 0 {
		signals = []os.Signal{syscall.SIGTERM, os.Interrupt}
	}
	ctx, cancel := context.WithCancel(parent)
	arrived := make(chan os.Signal, 1)
	countOwn(1)
	signal.Notify(arrived, signals...)
	go func() {
		select {
		case <-arrived:
			signal.Stop(arrived)
			c.leave()
			cancel()
		case <-ctx.Done():
			signal.Stop(arrived)
			countOwn(-1)
		}
	}()
	return ctx, func() {
		signal.Stop(arrived)
		cancel()
	}
}

func (c *Client) leave() {
	if err := c.cancelAll(context.Background(), c.config.Drain); err != nil {
		c.config.Logf("muster: %v", err)
	}
}

// endDrain returns the drains that have not ended yet.
func endDrain(drain chan struct{}) (others []chan struct{}) {
	closers.mu.Lock()
	defer closers.mu.Unlock()
	close(drain)
	delete(closers.drains, drain)
	for other := range closers.drains {
		others = append(others, other)
	}
	return others
}

func countOwn(change int) {
	closers.mu.Lock()
	defer closers.mu.Unlock()
	closers.own += change
}

// closed counts a client that has closed. After the last one it raises the signal again if needed.
func closed(raise bool) {
	closers.mu.Lock()
	defer closers.mu.Unlock()
	closers.count--
	closers.raise = closers.raise || raise
	if closers.count > 0 || !closers.raise || closers.own > 0 {
		return
	}
	closers.raise = false
	if os.Getpid() == 1 {
		os.Exit(128 + int(syscall.SIGTERM)) // the signal does not end the first process of a container
	}
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Signal(syscall.SIGTERM)
	}
}
