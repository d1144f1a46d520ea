package history

import (
	"context"
	"log/slog"
	"time"

	current "github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Recorder adds snapshots to a Store. Only Run waits for the disk.
type Recorder struct {
	link
	store     *Store
	logger    *slog.Logger
	forgotten chan struct{}
}

// NewRecorder returns a Recorder that logs when it cannot save.
func NewRecorder(store *Store, logger *slog.Logger) *Recorder {
	return &Recorder{link: store.link, store: store, logger: logger, forgotten: make(chan struct{}, 1)}
}

// Note adds the terms of a target's snapshot.
func (r *Recorder) Note(target string, s lockwatch.Snapshot) {
	if r.store.checkWritable() == nil {
		r.store.terms.Record(target, current.SnapshotFromDeprecated(s))
	}
}

// Forget makes Run save when the open terms of a target were last seen. They get no End.
func (r *Recorder) Forget(string) {
	select {
	case r.forgotten <- struct{}{}:
	default: // Run saves all targets
	}
}

// OpenTerms returns the terms of the target that have no End.
func (r *Recorder) OpenTerms(target string) (open []lockwatch.Term) {
	for _, t := range r.store.terms.OpenTerms(target) {
		open = append(open, withDeprecated(t))
	}
	return open
}

// Terms is [Store.Terms].
func (r *Recorder) Terms(q Query) (Page, error) { return r.store.Terms(q) }

// Run removes expired terms every hour. When ctx ends, it saves all changes, and waits up to 5 seconds for that.
func (r *Recorder) Run(ctx context.Context) {
	saved := make(chan struct{})
	go func() {
		defer close(saved)
		hour := time.NewTicker(time.Hour)
		defer hour.Stop()
		r.expire(ctx)
		for {
			select {
			case <-hour.C:
				r.expire(ctx)
			case <-r.forgotten:
				r.save(ctx)
			case <-ctx.Done():
				r.save(ctx)
				return
			}
		}
	}()
	<-ctx.Done()
	timeout := time.NewTimer(5 * time.Second)
	defer timeout.Stop()
	select {
	case <-saved:
	case <-timeout.C:
		r.logger.ErrorContext(ctx, "stopped without saving the history")
	}
}

func (r *Recorder) expire(ctx context.Context) {
	if _, err := r.store.Expire(time.Now()); err != nil {
		r.logger.ErrorContext(ctx, "history not saved", slog.Any("error", err))
	}
}

func (r *Recorder) save(ctx context.Context) {
	err := r.store.checkWritable()
	if err == nil {
		err = r.store.terms.Sync()
	}
	if err != nil {
		r.logger.ErrorContext(ctx, "history not saved", slog.Any("error", err))
	}
}
