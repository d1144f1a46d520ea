package background

import (
	"context"
	"log/slog"
	"sync"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/loop"
)

// withBootLocked returns a worker that begins with the boot pass. Readiness waits for that pass from now on. The
// election does not wait for it: the pass may need a row lock that only a new leader frees.
func (r *Runner) withBootLocked(name string, ticker *loop.Ticker) function {
	r.booting++

	var once sync.Once // A restart of the worker must not repeat the pass.
	return func(ctx context.Context) error {
		once.Do(func() { r.boot(ctx, name, ticker) })
		return ticker.Run(poolqueue.ForWork(ctx))
	}
}

// boot runs the boot pass, and then ends the wait of readiness, whatever the result. A stop is no failure of the pass.
func (r *Runner) boot(ctx context.Context, name string, ticker *loop.Ticker) {
	err := r.bootInSlot(ctx, name, ticker)
	if err != nil && ctx.Err() == nil {
		r.config.Logger.WarnContext(ctx, "background boot pass failed", slog.String("loop", name), slog.Any("error", err))
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.booting--
}

// bootInSlot runs the boot pass when the pool has room for it. The wait is not part of its Timeout.
func (r *Runner) bootInSlot(ctx context.Context, name string, ticker *loop.Ticker) error {
	if r.config.Pool == nil { // This is a test without PostgreSQL.
		return ticker.Boot(ctx)
	}

	slot, err := poolqueue.Enter(termctx.WithWork(ctx, name, r.config.Logger), r.config.Pool, poolqueue.Boot)
	if err != nil {
		return err
	}
	defer slot.Leave()

	return ticker.Boot(ctx)
}
