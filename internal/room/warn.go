package room

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// warnEvery is the shortest time between two warnings about one pool, however much work waits for it.
const warnEvery = 5 * time.Minute

// WarnOfWait logs that work waits for a connection, unless stop is called within a check interval. One line covers all
// that wait at that moment, and a later wait gets the next one that is allowed. A type that wraps a pool shares the
// warnings of the elector's pool.
func WarnOfWait(ctx context.Context, db interface{ Stat() *pgxpool.Stat }) (stop func()) {
	t := cmp.Or(termctx.From(ctx), &termctx.Term{}) // a boot pass or a standby has no term
	patience, begin := cmp.Or(t.Interval, 5*time.Second), time.Now()
	var isOver atomic.Bool
	var look func()
	look = func() {
		pool, _ := db.(*pgxpool.Pool)
		switch pool = cmp.Or(pool, t.Pool); {
		case isOver.Load(), pool != nil && roomOf(pool).hasWarnedSince(begin):
		case pool != nil && !roomOf(pool).mayWarn():
			time.AfterFunc(patience, look)
		default:
			stat := db.Stat()
			t.LoggerFor(ctx).WarnContext(ctx, "background work waits for a connection",
				slog.Duration("after", time.Since(begin).Truncate(patience)),
				slog.Int("in_use", int(stat.AcquiredConns())), slog.Int("max_conns", int(stat.MaxConns())))
		}
	}
	timer := time.AfterFunc(patience, look)
	return func() { isOver.Store(true); timer.Stop() }
}

func (r *room) hasWarnedSince(t time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.warned.After(t)
}

func (r *room) mayWarn() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.warned) < warnEvery {
		return false
	}
	r.warned = time.Now()
	return true
}
