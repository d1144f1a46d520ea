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
	all := shared(term, key{}, &turns{})
	own := &turn{interruptions: interruptions, ended: make(chan struct{})}

	for {
		other, hasBegun := all.tryBegin(own)
		if hasBegun {
			return func() { all.end(own) }, true
		}

		own.waitFor(term, other)
		if term.Err() != nil {
			return nil, false
		}
	}
}

// tryBegin begins the turn, or returns another one that holds it up.
func (all *turns) tryBegin(own *turn) (other *turn, hasBegun bool) {
	all.mu.Lock()
	defer all.mu.Unlock()

	for _, other := range all.running {
		if other.holdsUp(own) > 0 {
			return other, false
		}
	}

	own.began = time.Now()
	all.running = append(all.running, own)
	return nil, true
}

func (all *turns) end(own *turn) {
	all.mu.Lock()
	defer all.mu.Unlock()

	all.running = slices.DeleteFunc(all.running, func(t *turn) bool { return t == own })
	close(own.ended)
}

// waitFor returns when the other turn no longer holds this one up, or when the term ends.
func (t *turn) waitFor(term context.Context, other *turn) {
	limit := time.NewTimer(other.holdsUp(t))
	defer limit.Stop()

	select {
	case <-limit.C:
	case <-other.ended:
	case <-term.Done():
	}
}

// holdsUp returns how much longer the other job must wait for this one. A healthy job may run for hours, so the wait is
// limited. It grows with each interruption that both have had, until it outlasts the time to the crash.
func (t *turn) holdsUp(other *turn) time.Duration {
	const (
		firstLimit  = 10 * time.Second
		mostGrowths = 8
	)

	growths := min(t.interruptions-1, other.interruptions-1, mostGrowths)
	return quadruple(firstLimit, growths) - time.Since(t.began)
}
