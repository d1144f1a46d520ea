package poolqueue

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
	var warnIfWaiting func()
	warnIfWaiting = func() {
		pool, _ := db.(*pgxpool.Pool)
		switch pool = cmp.Or(pool, t.Pool); {
		case isOver.Load(), pool != nil && queueOf(pool).hasWarnedSince(begin):
		case pool != nil && !queueOf(pool).mayWarn():
			time.AfterFunc(patience, warnIfWaiting)
		default:
			stat := db.Stat()
			t.LoggerFor(ctx).WarnContext(ctx, "background work waits for a connection",
				slog.Duration("after", time.Since(begin).Truncate(patience)),
				slog.Int("in_use", int(stat.AcquiredConns())), slog.Int("max_conns", int(stat.MaxConns())))
		}
	}
	timer := time.AfterFunc(patience, warnIfWaiting)
	return func() { isOver.Store(true); timer.Stop() }
}

func (q *queue) hasWarnedSince(t time.Time) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.warned.After(t)
}

func (q *queue) mayWarn() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if time.Since(q.warned) < warnEvery {
		return false
	}
	q.warned = time.Now()
	return true
}
