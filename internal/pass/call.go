package pass

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

// call is one call of a self-paced loop's function. It may run for its whole term, so it is no pass itself. The gauges
// show those parts of it as a pass that must end: its batches, and whatever it does after its term.
type call struct {
	mu        sync.Mutex // guards the fields below
	batches   map[*span]struct{}
	afterTerm span // begins when the term ends
}

type callKey struct{}

// Watch calls the function of a self-paced loop with a child of term. If the function goes on after term has ended,
// another replica may do the same work. Watch then shows it as a running pass, and logs one warning after a minute.
func (r Runner) Watch(term context.Context, run func(context.Context) error) error {
	c := &call{batches: map[*span]struct{}{}}
	r.beginCall(c)
	defer r.endCall()

	returned := make(chan struct{})
	defer close(returned)

	stop := context.AfterFunc(term, func() {
		c.endTerm()
		r.warnIfLate(term, returned)
	})
	defer stop()

	return run(context.WithValue(r.Named(term), callKey{}, c))
}

func (c *call) endTerm() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.afterTerm = span{started: time.Now()}
}

// warnIfLate logs a warning unless the function returns within minPatience.
func (r Runner) warnIfLate(term context.Context, returned <-chan struct{}) {
	patience := time.NewTimer(minPatience)
	defer patience.Stop()

	select {
	case <-returned:
	case <-patience.C:
		r.Logger.WarnContext(term, "background loop is still running after its term", slog.String("loop", r.loop),
			slog.Duration("after", minPatience))
	}
}

// Batch returns the result of do. If ctx comes from [Runner.Watch], do shows as a running pass, with the deadline of
// ctx as its timeout. Safe for concurrent use.
func Batch(ctx context.Context, do func() (bool, error)) (bool, error) {
	if c, isWatched := ctx.Value(callKey{}).(*call); isWatched {
		batch := c.beginBatch(ctx)
		defer c.endBatch(batch)
	}

	return do()
}

func (c *call) beginBatch(ctx context.Context) *span {
	batch := &span{started: time.Now()}
	if deadline, hasDeadline := ctx.Deadline(); hasDeadline {
		batch.timeout = deadline.Sub(batch.started)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.batches[batch] = struct{}{}

	return batch
}

func (c *call) endBatch(batch *span) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.batches, batch)
}

// firstToStall returns the part of the call that stalls first. There is none while the call is in its term and has no
// batch.
func (c *call) firstToStall() span {
	c.mu.Lock()
	defer c.mu.Unlock()

	first := c.afterTerm
	for batch := range c.batches {
		candidate := *batch
		if c.afterTerm.hasBegun() {
			candidate.timeout = 0 // No deadline entitles a batch to outlast its term.
		}
		if candidate.stallsBefore(first) {
			first = candidate
		}
	}

	return first
}
