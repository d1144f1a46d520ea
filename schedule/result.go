package schedule

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/poolqueue"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
)

const (
	isAttempt  = ` WHERE ` + isJob + ` AND began OPERATOR(pg_catalog.=) $3`
	succeedSQL = `UPDATE %s SET ended = pg_catalog.clock_timestamp(), failures = 0, interruptions = 0` + isAttempt
	// failSQL counts once, even if it is repeated after a commit without an answer.
	failSQL = `UPDATE %s SET ended = pg_catalog.clock_timestamp(), failures = failures OPERATOR(pg_catalog.+) 1,
		interruptions = 0, error = $4, error_at = pg_catalog.clock_timestamp()` + isAttempt + ` AND ended IS NULL`
	// resignSQL ends an attempt without a result. If the next leader was quicker, it has counted an interruption.
	resignSQL = `UPDATE %s SET
		ended = CASE WHEN began OPERATOR(pg_catalog.=) $3 THEN pg_catalog.clock_timestamp() ELSE ended END,
		interruptions = CASE WHEN began OPERATOR(pg_catalog.=) $3 THEN interruptions
			ELSE greatest(interruptions OPERATOR(pg_catalog.-) 1, 0) END WHERE ` + isJob
)

// recordWithin is how long after the end of the term a job waits for its last record, which queues with the service's
// requests. It is half of the time that a supervisor waits by default. A job that returns late gets one more second.
const recordWithin = 5 * time.Second

// watchAttempt returns the function that records the result of the attempt. A clean stop is recorded at once, because
// the next leader does not wait for the job to return. A run that a lost term has cut short stays without an end.
//
// If a record is lost, the row of due times still shows a success, and the next attempt follows a failure.
func (j *Job) watchAttempt(term context.Context, slot *poolqueue.Slot, table string, began time.Time,
) (end func(error)) {
	if began.IsZero() {
		return func(error) {}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(term))
	record := func(slot *poolqueue.Slot, statement string, more ...any) error {
		values := append([]any{termctx.From(term).Election, j.config.Name, began}, more...)
		return j.execute(ctx, slot, fmt.Sprintf(statement, table), values)
	}
	overSince := sync.OnceValue(time.Now) // called when the term has ended
	resign := sync.OnceFunc(func() {
		if overSince(); !isLost(term) {
			_ = record(nil, resignSQL) // the job's transaction may still use its slot
		}
	})
	stopWatching := context.AfterFunc(term, resign)
	return func(result error) {
		defer cancel()
		defer context.AfterFunc(term, func() {
			time.AfterFunc(max(recordWithin-time.Since(overSince()), time.Second), cancel)
		})()
		stopWatching()
		isOver := term.Err() != nil
		if isOver {
			resign() // or waits for it
		}
		switch {
		case result == nil:
			_ = record(slot, succeedSQL)
		case !isOver:
			j.recordFailure(term, result, func(text string) error { return record(slot, failSQL, jobtable.Shorten(text)) })
		case isLost(term):
			return
		}
		j.ended = began
	}
}

// isLost reports whether the term has ended by something else than a stop or a step-down.
func isLost(term context.Context) bool {
	t := termctx.From(term)
	return errors.Is(context.Cause(term), leader.ErrLeadershipLost) && (t.Resigned == nil || !t.Resigned.Load())
}

// recordFailure tries several times, because whatever has failed the job may have broken other connections too.
func (j *Job) recordFailure(term context.Context, failure error, record func(text string) error) {
	const tries, classBadData = 3, "22"
	text := failure.Error()
	var err error
	for range tries {
		if err = record(text); err == nil || term.Err() != nil {
			return
		}
		if strings.HasPrefix(code(err), classBadData) { // the encoding of the database lacks a character
			text = strconv.QuoteToASCII(jobtable.Shorten(text))
		}
	}
	j.runner.Logger.WarnContext(term, "background job could not record its failure", slog.String("loop", j.config.Name),
		slog.Any("error", err))
}

// execute writes a record. It has no guard, because it may follow the end of the term, so the next leader cannot find
// it. Instead the server ends it if the replica falls silent before the commit. Otherwise the row would stay locked.
func (j *Job) execute(ctx context.Context, slot *poolqueue.Slot, statement string, values []any) error {
	const beginRecordSQL = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = %d`
	silence := min(max(4*interval(ctx), time.Second), maxLimit)
	options := pgx.TxOptions{BeginQuery: fmt.Sprintf(beginRecordSQL, silence.Milliseconds())}
	return j.retryOnTimeout(ctx, slot, unguarded(func(ctx context.Context, conn *pgxpool.Conn) error {
		return pgx.BeginTxFunc(ctx, conn, options, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, statement, values...)
			return err
		})
	}))
}
