package leader

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// Term returns a context that ends when parent ends or when the replica stops leading. In the second case
// [context.Cause] returns [ErrLeadershipLost]. On a standby Term returns false and a context that has already ended,
// with the same cause. Always call the cancel function. Safe for concurrent use.
func (e *Elector) Term(parent context.Context) (context.Context, context.CancelFunc, bool) {
	if t := e.currentOrExpire(); t != nil {
		if ctx, leave, ok := e.join(termctx.With(parent, &t.Term), t); ok {
			return ctx, leave, true
		}
	}
	ctx, cancel := context.WithCancelCause(parent)
	cancel(ErrLeadershipLost)
	return ctx, func() { cancel(nil) }, false
}

// Wait blocks until the replica leads, and returns a context of that term, as [Elector.Term] does. If the replica
// already leads, Wait returns at once. If ctx ends first, Wait returns an error that wraps the cause of ctx. Safe for
// concurrent use.
func (e *Elector) Wait(ctx context.Context) (context.Context, context.CancelFunc, error) {
	for ctx.Err() == nil {
		next := e.nextTerm() // first, so that no term can begin unnoticed
		if term, cancel, leads := e.Term(ctx); leads {
			return term, cancel, nil
		}
		select {
		case <-next:
		case <-ctx.Done():
		}
	}
	return nil, nil, fmt.Errorf("leader: wait for leadership: %w", context.Cause(ctx))
}

// nextTerm returns a channel that is closed when the next term begins.
func (e *Elector) nextTerm() <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.nextTermBegan == nil {
		e.nextTermBegan = make(chan struct{})
	}
	return e.nextTermBegan
}

// Do runs one unit of background work if the replica leads. fn receives a context of the term, so that it can stop when
// the term ends. Safe for concurrent use; calls do not wait for each other.
//
// The result tells what happened:
//   - (true, err): fn ran in one term and returned err.
//   - (false, nil): the replica does not lead or is stopping (see [Elector.WithDrain]), so fn was not called.
//   - (false, nil) and an INFO log line: the replica stopped leading before fn returned. Do drops fn's error, because a
//     lost term is no failure of the work. If ctx has ended too, Do returns (true, err) instead.
func (e *Elector) Do(ctx context.Context, fn func(context.Context) error) (bool, error) {
	t := e.currentOrExpire()
	if t == nil {
		return false, nil
	}

	mayRun := e.beginDoCall(termctx.From(ctx) == &t.forDo)
	if !mayRun {
		return false, nil
	}
	defer e.doCalls.Add(-1)

	termCtx, leave, ok := e.join(termctx.With(ctx, &t.forDo), t)
	if !ok {
		return false, nil
	}
	defer leave()

	t.workStarted.Store(true)
	err := fn(termCtx)
	if err != nil {
		t.NoteFailure()
	}
	t.workReturned.Store(true)

	if e.currentOrExpire() != t && ctx.Err() == nil {
		e.logger.InfoContext(ctx, "background leader work cut short by a demotion", slog.Any("error", err))
		return false, nil
	}
	return true, err
}

// IsLeader reports whether the replica leads, according to its checks in the last three CheckIntervals. If they
// are older, the term ends. IsLeader reads the clock, but asks no server and allocates no memory. Safe for concurrent
// use.
func (e *Elector) IsLeader() bool { return e.currentOrExpire() != nil }

// join returns a child of parent that also ends with t. It returns false if t has ended.
func (e *Elector) join(parent context.Context, t *term) (context.Context, context.CancelFunc, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.current.Load() != t {
		return nil, nil, false
	}

	ctx, cancel := context.WithCancelCause(parent)
	m := &termContext{cancel: cancel}
	if termctx.From(parent) == &t.forDo {
		m.work = termctx.WorkOf(parent)
	}
	t.contexts[m] = struct{}{}

	leave := func() {
		e.mu.Lock()
		delete(t.contexts, m)
		e.mu.Unlock()
		cancel(nil)
	}
	return ctx, leave, true
}
