package poolqueue

import (
	"context"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgxpool"
)

// openKey is the key of a context's *atomic.Int32, which counts its guarded transactions that are open or wait.
type openKey struct{}

// ForWork returns a child of ctx whose guarded transactions need a slot. Those of other contexts, such as a request's,
// are the service's own.
func ForWork(ctx context.Context) context.Context {
	return context.WithValue(ctx, openKey{}, new(atomic.Int32))
}

// EnterIfWork waits for a slot if ctx comes from [ForWork], and else returns a nil slot. A transaction that begins
// while another one of this context is open gets none either, because that one may be waiting for it. Unless there is
// an error, call leave when the transaction has ended.
func EnterIfWork(ctx context.Context, pool *pgxpool.Pool) (slot *Slot, leave func(), err error) {
	open, isWork := ctx.Value(openKey{}).(*atomic.Int32)
	if !isWork {
		return nil, func() {}, nil
	}

	isFirst := open.Add(1) == 1
	if !isFirst {
		return nil, func() { open.Add(-1) }, nil
	}

	slot, err = Enter(ctx, pool, Work)
	if err != nil {
		open.Add(-1)
		return nil, nil, err
	}

	leave = func() {
		slot.Leave()
		open.Add(-1)
	}
	return slot, leave, nil
}
