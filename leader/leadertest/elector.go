package leadertest

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
)

// Elector is a fake of [leader.Elector]. Its methods Do, Term, Wait and IsLeader behave like the real ones, but your
// test decides when it leads. It needs no database. The functions [leader.BeginFunc] and [leader.Guard] accept its
// contexts, and refuse a transaction when the term has ended. The zero value is a standby. Safe for concurrent use.
type Elector struct {
	mu            sync.Mutex    // guards the fields below
	term          *term         // nil on a standby
	terms         uint64        // so far
	nextTermBegan chan struct{} // closed when the next term begins; nil if nobody waits for that
}

// term is one period of leadership.
type term struct {
	termctx.Term
	contexts map[*context.CancelCauseFunc]struct{}
}

// Lead makes the replica the leader. If it already leads, Lead does nothing.
func (e *Elector) Lead() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.term != nil {
		return
	}
	e.terms++
	e.term = &term{Fence: e.terms, contexts: make(map[*context.CancelCauseFunc]struct{})}
	e.term.Jobs = new(sync.Map)
	if e.nextTermBegan != nil {
		close(e.nextTermBegan)
		e.nextTermBegan = nil
	}
}

// Lose makes the replica a standby. When Lose returns, all contexts of the term have ended with
// [leader.ErrLeadershipLost].
func (e *Elector) Lose() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.term == nil {
		return
	}
	for cancel := range e.term.contexts {
		(*cancel)(leader.ErrLeadershipLost)
	}
	e.term = nil
}

// IsLeader reports whether the replica leads.
func (e *Elector) IsLeader() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.term != nil
}

// Term behaves like [leader.Elector.Term].
func (e *Elector) Term(parent context.Context) (context.Context, context.CancelFunc, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	t := e.term
	if t == nil {
		ctx, cancel := context.WithCancelCause(parent)
		cancel(leader.ErrLeadershipLost)
		return ctx, func() { cancel(nil) }, false
	}
	ctx, cancel := context.WithCancelCause(termctx.With(parent, &t.Term))
	t.contexts[&cancel] = struct{}{}
	return ctx, func() {
		cancel(nil)
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(t.contexts, &cancel)
	}, true
}

// Wait behaves like [leader.Elector.Wait].
func (e *Elector) Wait(ctx context.Context) (context.Context, context.CancelFunc, error) {
	for ctx.Err() == nil {
		next := e.nextTerm()
		if term, cancel, leads := e.Term(ctx); leads {
			return term, cancel, nil
		}
		select {
		case <-next:
		case <-ctx.Done():
		}
	}
	return nil, nil, fmt.Errorf("leadertest: wait for leadership: %w", context.Cause(ctx))
}

func (e *Elector) nextTerm() <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.nextTermBegan == nil {
		e.nextTermBegan = make(chan struct{})
	}
	return e.nextTermBegan
}

// Do behaves like [leader.Elector.Do], but logs nothing.
func (e *Elector) Do(ctx context.Context, fn func(context.Context) error) (bool, error) {
	term, cancel, leads := e.Term(ctx)
	defer cancel()
	if !leads {
		return false, nil
	}
	err := fn(term)
	if ctx.Err() == nil && errors.Is(context.Cause(term), leader.ErrLeadershipLost) {
		return false, nil
	}
	return true, err
}
