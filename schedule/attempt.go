package schedule

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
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
	// beginSQL writes nothing if an operator has paused the job since it was read.
	beginSQL = `INSERT INTO %s AS stored (election, name, due, began, replica, term, failures, interruptions)
		VALUES ($1, $2, $3, pg_catalog.clock_timestamp(), $4, $5, $6, $7) ON CONFLICT (election, name) DO UPDATE
		SET due = $3, began = excluded.began, ended = NULL, replica = $4, term = $5, failures = $6, interruptions = $7,
			error = coalesce($8, stored.error), error_at = CASE WHEN $8 IS NULL THEN stored.error_at ELSE excluded.began END
		WHERE (stored.paused_until OPERATOR(pg_catalog.>) excluded.began) IS NOT TRUE RETURNING began`
	// stillDueSQL follows it, because a command that skips or removes the job locks the attempt's row first.
	stillDueSQL = `SELECT FROM %s WHERE ` + isJob + ` AND next_due OPERATOR(pg_catalog.=) $3`
	isAttempt   = ` WHERE ` + isJob + ` AND began OPERATOR(pg_catalog.=) $3`
	succeedSQL  = `UPDATE %s SET ended = pg_catalog.clock_timestamp(), failures = 0, interruptions = 0` + isAttempt
	failSQL     = `UPDATE %s SET ended = pg_catalog.clock_timestamp(), failures = failures OPERATOR(pg_catalog.+) 1,
		interruptions = 0, error = $4, error_at = pg_catalog.clock_timestamp()` + isAttempt
	// resignSQL ends an attempt without a result. If the next leader was quicker, it has counted an interruption.
	resignSQL = `UPDATE %s SET
		ended = CASE WHEN began OPERATOR(pg_catalog.=) $3 THEN pg_catalog.clock_timestamp() ELSE ended END,
		interruptions = CASE WHEN began OPERATOR(pg_catalog.=) $3 THEN interruptions
			ELSE greatest(interruptions OPERATOR(pg_catalog.-) 1, 0) END WHERE ` + isJob
)

// attempt is what the second table says about a job that is due.
type attempt struct {
	table         string // quoted; empty if the job does without one
	began         time.Time
	replica       string
	hasNoEnd      bool // so it was interrupted
	interruptions int  // in a row, with that one
	failures      int  // since the last success
	failing       int  // the same, but zero unless this due time has failed
	pausedUntil   time.Time
	commanded     time.Time
}

// mayCrash reports whether this attempt and the one before were interrupted. It then counts as a failure.
func (a attempt) mayCrash() bool { return a.hasNoEnd && a.interruptions > 1 }

// readAttempt returns the last attempt. One for another due time than that of the row was not interrupted, whatever it
// says: the run has succeeded, perhaps on a replica of an earlier release, or an operator has skipped it.
func (j *Job) readAttempt(term context.Context, conn *pgxpool.Conn, table string, r row) (attempt, error) {
	a := attempt{table: table}
	var due, began, pausedUntil, commanded, errorAt pgtype.Timestamptz
	err := conn.QueryRow(term, fmt.Sprintf(readAttemptSQL, table), termctx.From(term).Election, j.config.Name).
		Scan(&due, &began, &a.hasNoEnd, &a.replica, &a.failures, &a.interruptions, &pausedUntil, &commanded, &errorAt)
	switch {
	case isUnusable(err):
		j.board.doWithoutAttempts(term, j, err)
		return attempt{}, nil
	case err != nil && !errors.Is(err, pgx.ErrNoRows):
		return a, j.explain("read", err)
	}
	a.began, a.pausedUntil, a.commanded = began.Time, pausedUntil.Time, commanded.Time
	if !r.lastDue.Before(due.Time) {
		a.failures = 0
	}
	if !due.Time.Equal(r.due) {
		a.hasNoEnd, a.interruptions = false, 0
	}
	if a.hasNoEnd = a.hasNoEnd && !a.began.Equal(j.ended); a.hasNoEnd {
		a.interruptions++
	}
	if a.mayCrash() { // the next attempt stores it
		a.failures++
		a.failing = a.failures
	} else if jobtable.HasFailed(r.due, due.Time, errorAt.Time, a.failures) {
		a.failing = a.failures
	}
	return a, nil
}

// beginAttempt records an attempt in a transaction of its own, so that the record survives a crash. It returns when the
// attempt began, or zero if there is no record. It returns errChanged if the job must not run after all.
func (j *Job) beginAttempt(term context.Context, r row) (began time.Time, err error) {
	a, t := r.attempt, termctx.From(term)
	if a.table == "" {
		return began, nil
	}
	var failure *string
	if a.mayCrash() {
		failure = new(jobtable.Shorten(fmt.Sprintf("%d attempts in a row were interrupted, the last one on replica %s: "+
			"the job may crash its process, unless the replicas were killed or lost the lock",
			a.interruptions, a.replica)))
	}
	err = j.patiently(term, func(limit time.Duration) error {
		ctx, cancel := context.WithTimeoutCause(term, limit, errNoAnswer)
		defer cancel()
		return unanswered(ctx, leader.BeginTxFunc(ctx, j.config.Pool, readCommitted(), func(tx pgx.Tx) error {
			if err := tx.QueryRow(ctx, fmt.Sprintf(beginSQL, a.table), t.Election, j.config.Name, r.due,
				jobtable.Shorten(t.Replica), t.Number, a.failures, a.interruptions, failure).Scan(&began); err != nil {
				return err
			}
			return tx.QueryRow(ctx, fmt.Sprintf(stillDueSQL, j.table), t.Election, j.config.Name, r.due).Scan()
		}))
	})
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return began, errChanged
	case isUnusable(err): // the run matters more than its record
		j.board.doWithoutAttempts(term, j, err)
		return time.Time{}, nil
	default:
		return began, j.explain("write", err)
	}
}

// endAttempt records the result of a run. A run that a lost term has cut short stays without an end.
//
// It tries only once. If the record is lost, the row of due times still shows a success, and the next attempt follows a
// failure within a minute.
func (j *Job) endAttempt(term context.Context, table string, began time.Time, result error) {
	t := termctx.From(term)
	statement, values, limit := succeedSQL, []any{t.Election, j.config.Name, began}, j.firstLimit(term)
	isLost := errors.Is(context.Cause(term), leader.ErrLeadershipLost) && (t.Resigned == nil || !t.Resigned.Load())
	switch {
	case began.IsZero(), result != nil && isLost:
		return
	case result != nil && term.Err() != nil:
		statement, limit = resignSQL, time.Second
	case result != nil:
		statement, values = failSQL, append(values, jobtable.Shorten(result.Error()))
	}
	j.ended = began
	ctx, cancel := context.WithTimeout(context.WithoutCancel(term), limit)
	defer cancel()
	defer context.AfterFunc(term, func() { time.AfterFunc(time.Second, cancel) })()
	if err := j.execute(ctx, fmt.Sprintf(statement, table), values); err != nil && result != nil && term.Err() == nil {
		j.runner.Logger.WarnContext(term, "background job could not record its failure", slog.String("loop", j.config.Name),
			slog.Any("error", err))
	}
}

func (j *Job) execute(ctx context.Context, statement string, values []any) error {
	conn, err := j.config.Pool.Acquire(ctx)
	if err != nil {
		return err
	}
	defer guardtx.Release(j.config.Pool, conn, 0)
	return pgx.BeginTxFunc(ctx, conn, readCommitted(), func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, statement, values...)
		return err
	})
}

// isUnusable reports whether a table, its key or a right is missing. After any other error, a job that went on without
// the second table could ignore its pause.
func isUnusable(err error) bool { return strings.HasPrefix(code(err), "42") }

// readCommitted keeps the records of serializable jobs from aborting each other.
func readCommitted() pgx.TxOptions { return pgx.TxOptions{IsoLevel: pgx.ReadCommitted} }
