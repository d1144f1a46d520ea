package poolqueue

import (
	"context"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgxpool"
)

type openKey struct{}

// ForWork returns a child of ctx whose guarded transactions need a slot. Those of other contexts, such as a request's,
// are the service's own.
func ForWork(ctx context.Context) context.Context {
	return context.WithValue(ctx, openKey{}, new(atomic.Int32))
}

// EnterIfWork waits for a slot if ctx is of [ForWork], and else returns a nil slot. A transaction that begins while
// another one of this context is open gets none either, because that one may be waiting for it.
func EnterIfWork(ctx context.Context, pool *pgxpool.Pool) (s *Slot, leave func(), err error) {
	open, _ := ctx.Value(openKey{}).(*atomic.Int32)
	if open == nil {
		return nil, func() {}, nil
	}
	if open.Add(1) == 1 {
		if s, err = Enter(ctx, pool, Work); err != nil {
			open.Add(-1)
			return nil, nil, err
		}
	}
	return s, func() { s.Leave(); open.Add(-1) }, nil
}
