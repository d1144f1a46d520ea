package leader

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// ErrLeadershipLost is the cause of every context of a term that has ended, for whatever reason: a failed check, a
// pool that cannot work, a step-down, a panic in Run, or a normal stop. Read it with [context.Cause].
var ErrLeadershipLost = guardtx.ErrLeadershipLost

// term is one period of leadership without interruption.
type term struct {
	termctx.Term
	pass     termctx.Term              // a copy, by whose address Do knows its own contexts
	checked  atomic.Pointer[time.Time] // when the last good check was sent
	watchdog *time.Timer               // ends the term once it is stale
	hasRun   atomic.Bool               // Do has called a function
	hasEnded atomic.Bool               // such a function has returned, and Failed says how
	logEnd   func()                    // records the end in the metrics
	contexts map[*termContext]struct{} // guarded by Elector.mu
}

// termContext is a context that ends with the term.
type termContext struct {
	cancel context.CancelCauseFunc
	work   string // the loop or job whose call of Do this is, or nothing
}

// Term returns a context that ends when parent ends or when the replica stops leading. In the second case
// [context.Cause] returns [ErrLeadershipLost]. On a standby Term returns false and a context that has already ended,
// with the same cause. Always call the cancel function. Safe for concurrent use.
func (e *Elector) Term(parent context.Context) (context.Context, context.CancelFunc, bool) {
	if t := e.leading(); t != nil {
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
	t := e.leading()
	if t == nil {
		return false, nil
	}
	if !e.beginPass(termctx.From(ctx) == &t.pass) {
		return false, nil
	}
	defer e.passes.Add(-1)
	termCtx, leave, ok := e.join(termctx.With(ctx, &t.pass), t)
	if !ok {
		return false, nil
	}
	defer leave()
	t.hasRun.Store(true)
	err := fn(termCtx)
	if err != nil {
		t.NoteFailure()
	}
	t.hasEnded.Store(true)
	if e.leading() != t && ctx.Err() == nil {
		e.logger.InfoContext(ctx, "background leader work cut short by a demotion", slog.Any("error", err))
		return false, nil
	}
	return true, err
}

// IsLeader reports whether the replica leads, according to its checks in the last three CheckIntervals. It reads
// the clock, but asks no server and allocates no memory. Safe for concurrent use.
func (e *Elector) IsLeader() bool { return e.leading() != nil }

// startTerm makes the replica the leader and returns true. It returns false if ctx, Run's context, has ended, if a
// step-down is pending, or if the process was paused for so long that the grant is stale. Only Run calls it, and only
// on a standby.
func (e *Elector) startTerm(ctx context.Context, s *session, sent time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if ctx.Err() != nil || e.pendingStepDown != nil || e.isStale(sent) {
		return false
	}
	grant := guardtx.Grant{Number: s.number, Started: s.started, Database: s.database}
	t := &term{Term: guardtx.NewTerm(e.key, grant, e.statements.orphanBound), contexts: map[*termContext]struct{}{}}
	t.Jobs, t.Interval, t.Logger, t.End = new(sync.Map), e.interval, e.logger, e.statements.endMarked(s.number)
	t.Replica, t.Resigned, t.Pool = e.name, new(atomic.Bool), e.pool
	t.Refused = func(isOver bool) {
		e.metrics.refused.Inc()
		if isOver {
			s.isRefused.Store(true)
			e.endTermOf(t)
		}
	}
	t.pass = t.Term
	t.checked.Store(&sent)
	t.watchdog = time.AfterFunc(e.untilStale(sent), func() { e.endStaleTerm(t) })
	t.logEnd = e.metrics.terms.begin(func() time.Duration { return e.staleAfter() - time.Since(*t.checked.Load()) })
	e.current.Store(t)
	e.metrics.leads.Set(1)
	if e.nextTermBegan != nil {
		close(e.nextTermBegan)
		e.nextTermBegan = nil
	}
	return true
}

// endTerm makes the replica a standby. When it returns, every context of the term has ended, even if another goroutine
// ended the term at the same time.
func (e *Elector) endTerm() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.endTermLocked()
}

// resign is endTerm for a stop or a step-down.
func (e *Elector) resign() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.resignLocked()
}

func (e *Elector) resignLocked() {
	if t := e.current.Load(); t != nil {
		t.Resigned.Store(true)
	}
	e.endTermLocked()
}

// endTermOf ends t if it is still the current term. Use it where the next term may already have begun.
func (e *Elector) endTermOf(t *term) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.current.Load() == t {
		e.endTermLocked()
	}
}

func (e *Elector) endTermLocked() {
	t := e.current.Swap(nil)
	if t == nil {
		return
	}
	t.watchdog.Stop()
	t.logEnd()
	e.metrics.leads.Set(0)
	for m := range t.contexts {
		m.cancel(ErrLeadershipLost)
	}
}

// join returns a child of parent that also ends with t. It returns false if t has ended.
func (e *Elector) join(parent context.Context, t *term) (context.Context, context.CancelFunc, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.current.Load() != t {
		return nil, nil, false
	}
	ctx, cancel := context.WithCancelCause(parent)
	m := &termContext{cancel: cancel}
	if termctx.From(parent) == &t.pass {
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
