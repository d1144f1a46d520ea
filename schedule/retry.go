package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
)

// maxLimit is the longest time that a job waits for one answer about its row.
const maxLimit = time.Minute

// exchange sends statements on conn, and releases it. Its context ends when the timer fires.
type exchange func(ctx context.Context, conn *poolqueue.Conn, limit *time.Timer) error

// unguarded returns an exchange whose statements need no guard.
func unguarded(use func(context.Context, *pgxpool.Conn) error) exchange {
	return func(ctx context.Context, conn *poolqueue.Conn, _ *time.Timer) error {
		defer conn.Release(0)
		return use(ctx, conn.Conn)
	}
}

// retryOnTimeout repeats an exchange that gets no answer, each time with twice the limit. A lost connection looks like
// a slow database. So a short limit gets rid of the first, and only the longest one is a failure.
func (j *Job) retryOnTimeout(term context.Context, conns lender, send exchange) error {
	for limit := j.firstLimit(term); limit < maxLimit; limit *= 2 {
		err := try(term, conns, limit, send)
		if !errors.Is(err, poolqueue.ErrNoAnswer) || term.Err() != nil {
			return err
		}
	}

	return try(term, conns, maxLimit, send)
}

// try makes one exchange, and is the only way in which a job gets a connection. The limit begins when the connection
// is there, because pgx closes one whose context ends during a statement.
func try(term context.Context, conns lender, limit time.Duration, send exchange) error {
	conn, err := conns.AcquireWithin(term, limit)
	if err != nil {
		termctx.From(term).NoteFailure()
		return fmt.Errorf("schedule: get a connection: %w", err)
	}

	ctx, cancel := context.WithCancelCause(term)
	defer cancel(nil)
	timer := time.AfterFunc(limit, func() { cancel(poolqueue.ErrNoAnswer) })
	defer timer.Stop()

	err = send(ctx, conn, timer)
	if err != nil && errors.Is(context.Cause(ctx), poolqueue.ErrNoAnswer) {
		return fmt.Errorf("%w: %w", err, poolqueue.ErrNoAnswer)
	}
	return err
}

// firstLimit is how long a job waits for an answer at first.
func (j *Job) firstLimit(term context.Context) time.Duration {
	limit := min(2*interval(term), maxLimit)
	if j.config.Timeout > 0 {
		limit = min(limit, j.config.Timeout)
	}
	return max(limit, time.Second)
}

// interval returns the elector's check interval. A fake elector has none, so the default applies.
func interval(term context.Context) time.Duration {
	return cmp.Or(termctx.From(term).Interval, leader.DefaultCheckInterval)
}
