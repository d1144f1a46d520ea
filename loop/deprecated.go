package loop

import (
	"context"
	"time"
)

// TermLeader is a [Leader] that has the method Term instead of Wait.
//
// Deprecated: Implement [Leader].
type TermLeader interface {
	Do(ctx context.Context, fn func(ctx context.Context) error) (bool, error)
	// Term returns a context that ends with the current term or with parent. It returns false if there is no term.
	Term(parent context.Context) (context.Context, context.CancelFunc, bool)
}

// FromTerm returns a Leader whose Wait calls Term at this interval. Zero or less means one second. It is safe for
// concurrent use if l is.
//
// Deprecated: Implement [Leader], so that a loop starts without delay.
func FromTerm(l TermLeader, every time.Duration) Leader {
	if every <= 0 {
		every = time.Second
	}
	return polledLeader{l, every}
}

type polledLeader struct {
	TermLeader
	every time.Duration
}

func (l polledLeader) Wait(ctx context.Context) (context.Context, context.CancelFunc, error) {
	ticker := time.NewTicker(l.every)
	defer ticker.Stop()
	for ctx.Err() == nil {
		term, cancel, leads := l.Term(ctx)
		if leads && term.Err() == nil {
			return term, cancel, nil
		}
		if cancel != nil {
			cancel()
		}
		select {
		case <-ctx.Done():
		case <-ticker.C:
		}
	}
	return ctx, func() {}, ctx.Err()
}
