package schedule

import (
	"context"
	"errors"
	"fmt"
	"strings"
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
	// meanwhile recorded the end of the attempt that seemed interrupted.
	beginSQL = `INSERT INTO %s AS stored (election, name, due, began, replica, term, failures, interruptions)
		VALUES ($1, $2, $3, pg_catalog.clock_timestamp(), $4, $5, $6, $7) ON CONFLICT (election, name) DO UPDATE
		SET due = $3, began = excluded.began, ended = NULL, replica = $4, term = $5, failures = $6, interruptions = $7,
			error = coalesce($8, stored.error), error_at = CASE WHEN $8 IS NULL THEN stored.error_at ELSE excluded.began END
		WHERE (stored.paused_until OPERATOR(pg_catalog.>) excluded.began) IS NOT TRUE
			AND (stored.ended IS NULL OR NOT $9) RETURNING began`
	// stillDueSQL follows it, because a command that skips or removes the job locks the attempt's row first.
	stillDueSQL = `SELECT FROM %s WHERE ` + isJob + ` AND next_due OPERATOR(pg_catalog.=) $3`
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
		j.cache.doWithoutAttempts(term, j, err)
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
func (j *Job) beginAttempt(term context.Context, slot *poolqueue.Slot, r row) (began time.Time, err error) {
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
	err = j.retryOnTimeout(term, slot, func(ctx context.Context, conn *poolqueue.Conn, _ *time.Timer) error {
		slot.Keep(conn) // for the job's transaction
		return guardtx.RunOn(ctx, conn, readCommitted(), func(tx pgx.Tx) error {
			if err := tx.QueryRow(ctx, fmt.Sprintf(beginSQL, a.table), t.Election, j.config.Name, r.due,
				jobtable.Shorten(t.Replica), t.Fence, a.failures, a.interruptions, failure, a.hasNoEnd).Scan(&began); err != nil {
				return err
			}
			return tx.QueryRow(ctx, fmt.Sprintf(stillDueSQL, j.table), t.Election, j.config.Name, r.due).Scan()
		})
	})
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return began, errChanged
	case isUnusable(err): // the run matters more than its record
		j.cache.doWithoutAttempts(term, j, err)
		return time.Time{}, nil
	default:
		return began, j.explain("write", err)
	}
}

// isUnusable reports whether a table, its key or a right is missing. After any other error, a job that went on without
// the second table could ignore its pause.
func isUnusable(err error) bool { return strings.HasPrefix(code(err), "42") }

// readCommitted keeps the records of serializable jobs from aborting each other.
func readCommitted() pgx.TxOptions { return pgx.TxOptions{IsoLevel: pgx.ReadCommitted} }
