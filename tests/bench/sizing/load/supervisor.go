package main

import (
	"math/rand"
	"sync"
	"time"
)

const (
	supervisorThreads = 2
	backOffMax        = 10 * interval
	sessionLength     = 20 * time.Minute
)

// Supervisor repeats a task as the TimedSupervisorTask of Netflix's client does. It pauses for one interval after each
// run. If a run takes longer than an interval, it doubles the pause, up to ten intervals. The request stays open
// meanwhile, so the next run may need a second thread and connection.
type Supervisor struct {
	sync.Mutex
	task    func(client *Client, due time.Duration)
	idle    []*Client // one for each free thread; the last one is used first
	pause   time.Duration
	stopped bool
	running sync.WaitGroup
}

func supervise(host int, first time.Duration, task func(*Client, time.Duration)) *Supervisor {
	supervisor := &Supervisor{task: task, pause: interval}
	for len(supervisor.idle) < supervisorThreads {
		supervisor.idle = append(supervisor.idle, newClient("eureka", host))
	}
	supervisor.runAt(first)
	return supervisor
}

func (s *Supervisor) runAt(due time.Duration) { time.AfterFunc(due-now(), func() { s.run(due) }) }

func (s *Supervisor) run(due time.Duration) {
	client := s.takeThread()
	if client == nil {
		return
	}
	defer s.running.Done()
	tally.delay("lateness", due)
	// Netflix's client connects anew after each session. A benchmark is shorter than one, so it does that at random.
	if rand.Intn(int(sessionLength/interval)) == 0 {
		client.disconnect()
	}
	timeout := time.AfterFunc(interval, s.backOff)
	s.task(client, due)
	s.Lock()
	defer s.Unlock()
	s.idle = append(s.idle, client)
	if timeout.Stop() {
		s.pause = interval
		s.runAt(now() + s.pause)
	}
}

// takeThread returns nil if the task cannot run now.
func (s *Supervisor) takeThread() (client *Client) {
	s.Lock()
	defer s.Unlock()
	switch last := len(s.idle) - 1; {
	case s.stopped:
	case last < 0:
		s.runAt(now() + s.pause)
	default:
		client, s.idle = s.idle[last], s.idle[:last]
		s.running.Add(1)
	}
	return client
}

func (s *Supervisor) backOff() {
	s.Lock()
	defer s.Unlock()
	if s.pause *= 2; s.pause > backOffMax {
		s.pause = backOffMax
	}
	s.runAt(now() + s.pause)
}

// stop waits for the open requests, calls `last`, and closes the connections.
func (s *Supervisor) stop(last func(*Client)) {
	s.Lock()
	s.stopped = true
	s.Unlock()
	s.running.Wait()
	last(s.idle[len(s.idle)-1])
	for _, client := range s.idle {
		client.disconnect()
	}
}
