package schedule

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/poolqueue"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// AttemptsSQL creates the table that has the last attempt and the pause of each job. It belongs in the schema of
// [TableSQL]. The first job that finds no such table runs it. Run it in a migration if the role of your service may not
// create tables, and grant that role SELECT, INSERT and UPDATE. Without it, jobs run, but they cannot be paused and
// leave no record of their failures.
const AttemptsSQL = `CREATE TABLE IF NOT EXISTS plexsphere_schedule_attempts (
	election      text NOT NULL,
	name          text NOT NULL,
	due           timestamptz, -- of the last attempt
	began         timestamptz,
	ended         timestamptz, -- NULL while it runs, and if it was interrupted
	replica       text NOT NULL DEFAULT '',
	term          bigint NOT NULL DEFAULT 0,  -- the fence of that replica
	failures      integer NOT NULL DEFAULT 0, -- since the last success
	interruptions integer NOT NULL DEFAULT 0, -- in a row, before the last attempt
	error         text NOT NULL DEFAULT '',   -- the last one, even after a success
	error_at      timestamptz,
	paused_until  timestamptz CHECK (pg_catalog.isfinite(paused_until)),
	commanded_at  timestamptz, -- a change makes the leader look at the job at once
	PRIMARY KEY (election, name)
)`

const (
	readAttemptSQL = `SELECT due, began, ended IS NULL, replica, failures, interruptions, paused_until, commanded_at,
		error_at FROM %s WHERE ` + isJob

	// beginSQL writes nothing if an operator has paused the job since it was read, or if the last leader has
	// meanwhile recorded the end of the attempt that seemed interrupted. $10 is a time that has passed, and by which
	// the pause that was read has ended. The server's clock would not do, because a column without a zone has UTC.
	beginSQL = `INSERT INTO %s AS stored (election, name, due, began, replica, term, failures, interruptions)
		VALUES ($1, $2, $3, pg_catalog.clock_timestamp(), $4, $5, $6, $7) ON CONFLICT (election, name) DO UPDATE
		SET due = $3, began = excluded.began, ended = NULL, replica = $4, term = $5, failures = $6, interruptions = $7,
			error = coalesce($8, stored.error), error_at = CASE WHEN $8 IS NULL THEN stored.error_at ELSE excluded.began END
		WHERE (stored.paused_until OPERATOR(pg_catalog.>) $10) IS NOT TRUE
			AND (stored.ended IS NULL OR NOT $9) RETURNING began`

	// stillDueSQL follows beginSQL, because a command that skips or removes the job locks the attempt's row first.
	stillDueSQL = `SELECT FROM %s WHERE ` + isJob + ` AND next_due OPERATOR(pg_catalog.=) $3`
)

// errNoAttempts says that a job must do without the table of attempts. It is no failure.
var errNoAttempts = errors.New("the table of attempts is not usable")

// attemptID tells the attempts of a job apart, by the time at which the database has recorded their begin.
type attemptID struct{ began time.Time }

func (id attemptID) is(other attemptID) bool { return id.began.Equal(other.began) }

// attempt is what the table of attempts says about a job that is due.
type attempt struct {
	hasTable bool // Without a usable table, all other fields are zero.

	// These fields describe the last attempt, and those before it.
	id                attemptID
	replica           string
	isInterrupted     bool
	wasStopped        bool // a stop or a step-down has ended it without a result
	interruptions     int  // in a row, including the last attempt
	failures          int  // since the last success
	failuresOfDueTime int  // the same, but zero unless the present due time has failed

	// Operators set these fields (operate.go).
	pausedUntil time.Time
	commanded   time.Time
}

// storedAttempt has the columns of readAttemptSQL. They are zero if the job has no row in the table of attempts.
type storedAttempt struct {
	due, began, pausedUntil, commanded, errorAt pgtype.Timestamptz
	hasNoEnd                                    bool
	replica                                     string
	failures, interruptions                     int
}

// readAttempt returns the last attempt of a job whose row r is due.
func (j *Job) readAttempt(term context.Context, conn *pgxpool.Conn, r row) (attempt, error) {
	const maxAge = 0 // A job that is due never trusts an earlier search, so that it misses no pause.
	hasTable, err := j.findAttempts(term, conn, maxAge)
	if !hasTable {
		return attempt{}, err
	}

	var s storedAttempt
	query := fmt.Sprintf(readAttemptSQL, j.attempts().name)
	err = conn.QueryRow(term, query, termctx.From(term).Election, j.config.Name).Scan(
		&s.due, &s.began, &s.hasNoEnd, &s.replica, &s.failures, &s.interruptions, &s.pausedUntil, &s.commanded, &s.errorAt)

	switch {
	case err == nil, errors.Is(err, pgx.ErrNoRows):
		return s.interpret(r, j.endedAttempt), nil
	case isUnusable(err):
		j.doWithoutAttempts(term, err)
		return attempt{}, nil
	default:
		return attempt{}, j.explain("read", err)
	}
}

// interpret returns what the stored attempt means for the due time of the row r. This replica has seen the attempt
// seenToEnd end, so that one was not interrupted even if the record of its end was lost.
func (s storedAttempt) interpret(r row, seenToEnd attemptID) attempt {
	a := attempt{
		hasTable:    true,
		id:          attemptID{s.began.Time},
		replica:     s.replica,
		pausedUntil: s.pausedUntil.Time,
		commanded:   s.commanded.Time,
	}

	// The stored failures are over once a run has succeeded for their due time, or for a later one.
	if r.lastDue.Before(s.due.Time) {
		a.failures = s.failures
	}

	// An attempt for another due time was not interrupted, whatever it says. The run has succeeded, perhaps without a
	// record, or an operator has skipped it.
	isForDueTime := jobtable.IsAttemptFor(s.due.Time, r.due, r.lastDue)
	if isForDueTime {
		a.interruptions = s.interruptions
		a.isInterrupted = s.hasNoEnd && !a.id.is(seenToEnd)
		a.wasStopped = !s.hasNoEnd && !s.errorAt.Time.After(s.began.Time) && r.lastDue.Before(r.due)
	}

	// An interrupted attempt could not count itself. The begin of the next one stores these counts.
	if a.isInterrupted {
		a.interruptions++
	}
	if a.mayCrash() {
		a.failures++
	}

	if a.mayCrash() || isForDueTime && jobtable.HasFailed(r.due, s.errorAt.Time, a.failures) {
		a.failuresOfDueTime = a.failures
	}
	return a
}

// beginAttempt records an attempt in a transaction of its own, so that the record survives a crash. It returns
// errChanged if the job must not run after all, and errNoAttempts if it must run without a record.
func (j *Job) beginAttempt(term context.Context, conns lender, r row) (attemptID, error) {
	if !r.attempt.hasTable {
		return attemptID{}, errNoAttempts
	}

	// With this level, the records of serializable jobs do not abort each other.
	options := pgx.TxOptions{IsoLevel: pgx.ReadCommitted}
	var id attemptID
	err := j.retryOnTimeout(term, conns, func(ctx context.Context, conn *poolqueue.Conn, _ *answerLimit) error {
		conns.Keep(conn) // The transaction of NewTx goes on with the same connection.
		return guardtx.RunOn(ctx, conn, options, func(tx pgx.Tx) (err error) {
			id, err = j.insertAttempt(ctx, tx, r)
			return err
		})
	})

	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return attemptID{}, errChanged
	case isUnusable(err):
		j.doWithoutAttempts(term, err)
		return attemptID{}, errNoAttempts
	default:
		return id, j.explain("write", err)
	}
}

// insertAttempt replaces the last attempt by a new one. It returns pgx.ErrNoRows if either table has changed since r
// was read, so that the job must not run.
func (j *Job) insertAttempt(ctx context.Context, tx pgx.Tx, r row) (id attemptID, err error) {
	t := termctx.From(ctx)
	last := r.attempt

	var newError *string // NULL keeps the stored error.
	if last.mayCrash() {
		newError = new(last.crashError())
	}

	err = tx.QueryRow(ctx, fmt.Sprintf(beginSQL, j.attempts().name), t.Election, j.config.Name, toColumn(r.due),
		jobtable.Shorten(t.Replica), t.Fence, last.failures, last.interruptions, newError, last.isInterrupted,
		toColumn(later(r.due, last.pausedUntil))).Scan(&id.began)
	if err != nil {
		return id, err
	}

	err = tx.QueryRow(ctx, fmt.Sprintf(stillDueSQL, j.table.name), t.Election, j.config.Name, toColumn(r.due)).Scan()
	return id, err
}
