package leader

import (
	"context"
	"log/slog"
	"slices"
	"time"
)

// WithDrain lets running work finish before the replica stops. It returns a context that ends later than stop. Use it
// in place of stop, for [Elector.Run] and for the work:
//
//	supervisor.Run(elector.WithDrain(stop, 20*time.Second))
//
// When stop ends, [Elector.Do] starts no new work, and the leader keeps its lock. When the running calls of Do have
// returned, or after limit, the context ends and the replica hands over. Contexts of Term and Wait do not delay that.
// No replica starts work during a drain, so keep limit short. Safe for concurrent use.
func (e *Elector) WithDrain(stop context.Context, limit time.Duration) context.Context {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(stop))
	e.drains.Store(ctx, stop)
	context.AfterFunc(stop, func() {
		const pause = 5 * time.Millisecond
		if e.doCalls.Load() > 0 && limit > 0 {
			e.logger.InfoContext(ctx, "background leader waits for its work before it stops", slog.Duration("limit", limit),
				slog.Any("work", e.runningWork()))
		}
		for end := time.Now().Add(limit); e.doCalls.Load() > 0 && time.Now().Before(end); {
			time.Sleep(pause)
		}
		if e.doCalls.Load() > 0 {
			e.logger.WarnContext(ctx, "background leader stops before its work has finished", slog.Duration("limit", limit),
				slog.Any("work", e.runningWork()))
		}
		cancel(context.Cause(stop))
		e.requestStepDown(0) // ends the term before Do starts work again
		e.drains.Delete(ctx)
	})
	return ctx
}

// runningWork returns the names of the loops and jobs that are in a call of Do.
func (e *Elector) runningWork() (names []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if t := e.current.Load(); t != nil {
		for c := range t.contexts {
			if c.work != "" {
				names = append(names, c.work)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// beginDoCall counts a call of Do. During a drain it returns false instead, unless the call is part of another.
func (e *Elector) beginDoCall(isPart bool) bool {
	if !isPart && e.isDraining() {
		return false
	}

	e.doCalls.Add(1)
	if !isPart && e.isDraining() { // a drain that began just now may have missed the count
		e.doCalls.Add(-1)
		return false
	}
	return true
}

// isDraining reports whether the replica only waits for running work before it stops.
func (e *Elector) isDraining() bool {
	for _, value := range e.drains.Range {
		if stop, ok := value.(context.Context); ok && stop.Err() != nil {
			return true
		}
	}
	return false
}
