package poolqueue

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

const (
	// defaultPatience stands in for the check interval where there is no elector to ask.
	defaultPatience = 5 * time.Second

	// warnEvery is the shortest time between two warnings about one pool, however much work waits for it.
	warnEvery = 5 * time.Minute
)

// lender is a pool, or a type that wraps one.
type lender = interface{ Stat() *pgxpool.Stat }

// wait is one wait for a connection.
type wait struct {
	db       lender
	term     *termctx.Term
	begin    time.Time
	patience time.Duration

	mu     sync.Mutex // guards the fields below
	timer  *time.Timer
	isOver bool
}

// WarnOfWait logs that work waits for a connection, unless stop is called within a check interval. One line covers all
// that wait at that moment, and a later wait gets the next one that is allowed. A type that wraps a pool shares the
// warnings of the elector's pool.
func WarnOfWait(ctx context.Context, db lender) (stop func()) {
	term := cmp.Or(termctx.From(ctx), &termctx.Term{}) // A boot pass or a standby has no term.
	w := &wait{db: db, term: term, begin: time.Now(), patience: cmp.Or(term.Interval, defaultPatience)}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(w.patience, func() {
		if w.isToBeLogged() {
			w.log(ctx)
		}
	})
	return w.end
}

func (w *wait) end() {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.isOver = true
	w.timer.Stop()
}

// isToBeLogged reports whether the wait still lasts, and the pool's warnings allow a line. If they will allow one
// later, it sets the timer again.
func (w *wait) isToBeLogged() bool {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.isOver {
		return false
	}

	turn := w.claimWarning()
	if turn == warnLater {
		w.timer.Reset(w.patience)
	}
	return turn == warnNow
}

func (w *wait) claimWarning() warningTurn {
	pool, _ := w.db.(*pgxpool.Pool)
	pool = cmp.Or(pool, w.term.Pool)
	if pool == nil {
		return warnNow // Without a pool, there is no queue that remembers earlier warnings.
	}
	return queueOf(pool).warnings.claim(w.begin)
}

func (w *wait) log(ctx context.Context) {
	stat := w.db.Stat()
	w.term.LoggerFor(ctx).WarnContext(ctx, "background work waits for a connection",
		slog.Duration("after", time.Since(w.begin).Truncate(w.patience)),
		slog.Int("in_use", int(stat.AcquiredConns())), slog.Int("max_conns", int(stat.MaxConns())))
}

// warnings spaces the warnings about one pool.
type warnings struct {
	mu   sync.Mutex // guards last
	last time.Time
}

// warningTurn says whether a wait may be logged.
type warningTurn int

const (
	warnNow       warningTurn = iota
	warnLater                 // The last line is too recent, but it was written before this wait began.
	alreadyWarned             // A line was written during this wait, and covers it.
)

// claim decides about a wait that has lasted since begin. After warnNow, the caller must write the line.
func (w *warnings) claim(begin time.Time) warningTurn {
	w.mu.Lock()
	defer w.mu.Unlock()

	switch {
	case w.last.After(begin):
		return alreadyWarned
	case time.Since(w.last) < warnEvery:
		return warnLater
	default:
		w.last = time.Now()
		return warnNow
	}
}
