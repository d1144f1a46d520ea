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

// exchange sends statements on conn, and releases it. Its context ends when the limit has passed.
type exchange func(ctx context.Context, conn *poolqueue.Conn, limit *answerLimit) error

// unguarded returns an exchange whose statements need no guard.
func unguarded(use func(context.Context, *pgxpool.Conn) error) exchange {
	return func(ctx context.Context, conn *poolqueue.Conn, _ *answerLimit) error {
		defer conn.Release(0)
		return use(ctx, conn.Conn)
	}
}

// answerLimit ends an exchange that gets no answer.
type answerLimit struct {
	timer     *time.Timer
	wasLifted bool
}

// lift lets the exchange do the application's work. The limit then does not end it, and it is never repeated. lift
// fails if the limit has already passed.
func (l *answerLimit) lift() error {
	isInTime := l.timer.Stop()
	if !isInTime {
		return poolqueue.ErrNoAnswer
	}

	l.wasLifted = true
	return nil
}

// restart limits what follows the work.
func (l *answerLimit) restart(length time.Duration) { l.timer.Reset(length) }

// retryOnTimeout repeats an exchange that gets no answer, each time with twice the limit. A lost connection looks like
// a slow database. So a short limit gets rid of the first, and only the longest one is a failure.
func (j *Job) retryOnTimeout(term context.Context, conns lender, send exchange) error {
	for limit := j.firstLimit(term); limit < maxLimit; limit *= 2 {
		mayRepeat, err := j.try(term, conns, limit, send)
		if !mayRepeat || term.Err() != nil {
			return err
		}
	}

	_, err := j.try(term, conns, maxLimit, send)
	return err
}

// try makes one exchange, and is the only way in which a job gets a connection. The limit begins when the connection
// is there, because pgx closes one whose context ends during a statement. An exchange may be repeated if it got no
// answer before any work, or if it was prepared for a type that the table no longer has.
func (j *Job) try(term context.Context, conns lender, length time.Duration, send exchange) (mayRepeat bool, _ error) {
	conn, err := conns.AcquireWithin(term, length)
	if err != nil {
		termctx.From(term).NoteFailure()
		return errors.Is(err, poolqueue.ErrNoAnswer), fmt.Errorf("schedule: get a connection: %w", err)
	}

	ctx, cancel := context.WithCancelCause(term)
	defer cancel(nil)
	limit := &answerLimit{timer: time.AfterFunc(length, func() { cancel(poolqueue.ErrNoAnswer) })}
	defer limit.timer.Stop()

	err = send(ctx, conn, limit)
	switch {
	case err == nil, limit.wasLifted:
		return false, err
	case hasTypeChanged(err):
		// Other prepared statements would not fail, but go on converting their arguments to the old type.
		j.config.Pool.Reset()
		return true, err
	case errors.Is(context.Cause(ctx), poolqueue.ErrNoAnswer):
		return true, fmt.Errorf("%w: %w", err, poolqueue.ErrNoAnswer)
	default:
		return errors.Is(err, poolqueue.ErrNoAnswer), err
	}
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
