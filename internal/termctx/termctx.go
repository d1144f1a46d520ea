// Package termctx stores a term of leadership in a context. It lets the fake elector of package leadertest provide
// contexts that package leader accepts.
package termctx

import (
	"context"
	"errors"
	"sync"
	"time"
)

// ErrNoTerm is leader.ErrNoTerm.
var ErrNoTerm = errors.New("leader: the context does not belong to a term: get it from Do, Term or Wait")

// Term is what the packages leader and schedule need to know of a term.
type Term struct {
	Number   uint64    // see leader.Elector.Fence
	Election string    // the key of its lock
	Jobs     *sync.Map // the names of the scheduled jobs that run in the term
	// Guard is the statement that fails in a transaction that must not commit. Without one, a guarded transaction is
	// refused only when its context has ended.
	Guard string
	// LastGuard is Guard for a marked transaction that commits next. It limits how long the server waits for that.
	LastGuard string
	// Mark fails as Guard does. It lets the next leader find the transaction, but does not delay that leader.
	Mark string
	// End returns the statement that ends a session if its transaction has the mark.
	End func(pid uint32) string
	// Interval is the elector's check interval.
	Interval time.Duration
	// Refused is called for each transaction that the server refuses. isOver says that the term has ended there.
	Refused func(isOver bool)
}

// Grace returns how long a transaction waits for its server after a failure, or after its context has ended.
func (t *Term) Grace() time.Duration { return min(t.Interval, time.Second) }

type key struct{}

// With returns a child of parent that belongs to t.
func With(parent context.Context, t *Term) context.Context {
	return context.WithValue(parent, key{}, t)
}

// From returns the term to which ctx belongs, or nil. Of nested terms it returns the innermost.
func From(ctx context.Context) *Term {
	t, _ := ctx.Value(key{}).(*Term)
	return t
}
