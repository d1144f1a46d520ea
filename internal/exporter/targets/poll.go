package targets

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Poll polls each target in the file once, and returns the state of all locks.
func Poll(ctx context.Context, cfg Config, file config.Config, wasHeld WasHeld) []status.Lock {
	all := cfg.targets(file)
	found := make([][]status.Lock, len(all))

	var polling sync.WaitGroup
	for i, t := range all {
		polling.Go(func() {
			watcher := t.newWatcher(ctx, lockwatch.Config{Logger: slog.New(slog.DiscardHandler)})
			snapshot, _ := watcher.Poll(ctx) // the snapshot contains the error
			found[i] = t.statusTarget(wasHeld).LockStates(snapshot)
		})
	}
	polling.Wait()

	return slices.Concat(found...)
}

// Watch polls the targets in the file until ctx ends. It calls show after each poll, from several goroutines at once.
// It returns the first error of show.
func Watch(
	ctx context.Context, cfg Config, file config.Config, wasHeld WasHeld,
	show func(at time.Time, target string, locks []status.Lock) error,
) error {
	watching, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	var polling sync.WaitGroup
	for _, t := range cfg.targets(file) {
		onSnapshot := func(s lockwatch.Snapshot) {
			if err := show(s.At, t.Name, t.statusTarget(wasHeld).LockStates(s)); err != nil {
				cancel(err)
			}
		}
		watcher := t.newWatcher(watching, lockwatch.Config{Logger: slog.New(slog.DiscardHandler), OnSnapshot: onSnapshot})
		polling.Go(func() { _ = watcher.Run(watching) }) // always nil
	}
	polling.Wait()

	if ctx.Err() != nil {
		return nil
	}
	return context.Cause(watching)
}
