package schedule

import (
	"context"
	"slices"
	"sync"
	"time"
)

// turns lets the interrupted jobs of a term start one at a time, so that the one which crashes the process does not
// take the others with it.
type turns struct {
	mu      sync.Mutex // guards running
	running []*turn
}

// turn is the run of an interrupted job.
type turn struct {
	began         time.Time
	interruptions int
	ended         chan struct{}
}

// takeTurn waits until no interrupted job holds this one up. It returns false if the term ends first.
func takeTurn(term context.Context, interruptions int) (release func(), isTaken bool) {
	type key struct{}
	all, own := shared(term, key{}, &turns{}), &turn{interruptions: interruptions, ended: make(chan struct{})}
	for other := all.begin(own); other != nil; other = all.begin(own) {
		timer := time.NewTimer(other.holdsUp(own))
		select {
		case <-timer.C:
		case <-other.ended:
		case <-term.Done():
		}
		if timer.Stop(); term.Err() != nil {
			return nil, false
		}
	}
	return func() { all.end(own) }, true
}

// begin begins the turn, or returns one that holds it up.
func (all *turns) begin(own *turn) (other *turn) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, other := range all.running {
		if other.holdsUp(own) > 0 {
			return other
		}
	}
	own.began, all.running = time.Now(), append(all.running, own)
	return nil
}

func (all *turns) end(own *turn) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.running = slices.DeleteFunc(all.running, func(t *turn) bool { return t == own })
	close(own.ended)
}

// holdsUp returns how much longer the other job must wait for this one. A healthy job may run for hours, so the wait is
// limited. It grows with each interruption that both have had, until it outlasts the time to the crash.
func (t *turn) holdsUp(other *turn) time.Duration {
	const first, mostGrowths = 10 * time.Second, 8
	return first<<(2*min(t.interruptions-1, other.interruptions-1, mostGrowths)) - time.Since(t.began)
}
