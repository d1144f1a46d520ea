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

// Poll polls each target in the file, and returns the state of all locks.
func Poll(ctx context.Context, cfg Config, file config.Config, hadLeader HadLeader) []status.Lock {
	all := cfg.targets(file)
	services := newServices(file, sameCluster)
	found := make([][]status.Lock, len(all))

	var polling sync.WaitGroup
	for i, t := range all {
		polling.Go(func() {
			watcher := t.newWatcher(lockwatch.Config{
				ConnConfig: t.Source.Connector(ctx), Logger: slog.New(slog.DiscardHandler),
			})
			found[i] = t.statusTarget(services, hadLeader).LockStates(pollForVerdict(ctx, watcher))
		})
	}
	polling.Wait()

	return slices.Concat(found...)
}

// pollForVerdict polls once. It polls again if only that can tell a new leader from a replica that waits for its term.
// If a poll fails, the snapshot contains the error.
func pollForVerdict(ctx context.Context, watcher *lockwatch.Watcher) lockwatch.Snapshot {
	const pause = 250 * time.Millisecond // a replica that waits sends a statement every 20 milliseconds

	snapshot, _ := watcher.Poll(ctx)
	if !snapshot.Details.MayHideWait {
		return snapshot
	}

	pausing, cancel := context.WithTimeout(ctx, pause)
	defer cancel()
	<-pausing.Done()

	snapshot, _ = watcher.Poll(ctx)
	return snapshot
}

// Watch polls the targets in the file until ctx ends. It calls show after each poll, from several goroutines at once.
// It returns the first error of show.
func Watch(
	ctx context.Context, cfg Config, file config.Config, hadLeader HadLeader,
	show func(at time.Time, target string, locks []status.Lock) error,
) error {
	watching, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	services := newServices(file, sameCluster)
	var polling sync.WaitGroup
	for _, t := range cfg.targets(file) {
		onSnapshot := func(s lockwatch.Snapshot) {
			if err := show(s.At, t.Name, t.statusTarget(services, hadLeader).LockStates(s)); err != nil {
				cancel(err)
			}
		}
		watcher := t.newWatcher(lockwatch.Config{
			ConnConfig: t.Source.Connector(watching), Logger: slog.New(slog.DiscardHandler), OnSnapshot: onSnapshot,
		})
		polling.Go(func() { _ = watcher.Run(watching) }) // always nil
	}
	polling.Wait()

	if ctx.Err() != nil {
		return nil
	}
	return context.Cause(watching)
}
