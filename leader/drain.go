package leader

import (
	"context"
	"log/slog"
	"time"
)

// WithDrain lets running work finish before the replica stops. It returns a context that ends later than stop. Use it
// in place of stop, for [Elector.Run] and for the work:
//
//	supervisor.Run(elector.WithDrain(stop, 20*time.Second))
//
// When stop ends, [Elector.Do] starts no new work, and the leader keeps its lock. When the running calls of Do have
// returned, or after limit, the context ends and the replica hands over. Contexts of Term and Wait do not delay that.
// Safe for concurrent use.
func (e *Elector) WithDrain(stop context.Context, limit time.Duration) context.Context {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(stop))
	e.drains.Store(ctx, stop)
	context.AfterFunc(stop, func() {
		const pause = 5 * time.Millisecond
		for end := time.Now().Add(limit); e.passes.Load() > 0 && time.Now().Before(end); {
			time.Sleep(pause)
		}
		if e.passes.Load() > 0 {
			e.logger.WarnContext(ctx, "background leader stops before its work has finished", slog.Duration("limit", limit))
		}
		cancel(context.Cause(stop))
		e.requestStepDown(0) // ends the term before Do starts work again
		e.drains.Delete(ctx)
	})
	return ctx
}

// beginPass counts a call of Do. During a drain it returns false instead, unless the call is a part of another.
func (e *Elector) beginPass(isPart bool) bool {
	if !isPart && e.isDraining() {
		return false
	}
	if e.passes.Add(1); !isPart && e.isDraining() { // a drain that began just now may have missed the count
		e.passes.Add(-1)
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
