package schedule

import (
	"context"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// shared returns the value that all jobs of the term have for the key. The first job that asks provides it as fresh.
func shared[T any](term context.Context, key any, fresh T) T {
	value, _ := termctx.From(term).Jobs.LoadOrStore(key, fresh)
	typed, _ := value.(T) // Each type of key has one type of value.
	return typed
}

// lock guards a shared value while a job asks the database. Unlike with a mutex, a context can end the wait for it.
type lock chan struct{}

func newLock() lock { return make(lock, 1) }

// acquire waits for the lock. It fails only if ctx ends.
func (l lock) acquire(ctx context.Context) error {
	select {
	case l <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l lock) release() { <-l }
