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

	beginRecordSQL = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL idle_in_transaction_session_timeout = %d`
)

// recordWithin is how long after the end of the term a job waits for its last record, which queues with the service's
// requests. It is half of the time that a supervisor waits by default. A job that returns late gets one more second.
const recordWithin = 5 * time.Second

// ending is how an attempt has ended.
type ending int

const (
	endingSuccess     ending = iota // The next due time has committed.
	endingFailure                   // The run has failed within the term.
	endingResignation               // A stop or a step-down has cut the run short.
	endingLostTerm                  // A lost term has cut the run short, which counts as an interruption.
)

// resultRecord records the end of one attempt. The job does not depend on it: if the record is lost, the row of due
// times still shows a success, and the next attempt follows a failure.
type resultRecord struct {
	job   *Job
	conns lender
	table string
	id    attemptID

	term   context.Context
	ctx    context.Context // It outlasts the term, so that a record can follow its end.
	cancel context.CancelFunc

	// The job and the goroutine that watches the term both call these functions. Only the first call does anything.
	termEnded   func() time.Time // returns when the end of the term was first noticed
	resignOnce  func()
	stopWatcher func() bool
}

// watchAttempt returns the record of an attempt that has begun. The caller must call its method end. A clean stop is
// recorded at once, because the next leader does not wait for the job to return.
func (j *Job) watchAttempt(term context.Context, conns lender, id attemptID) *resultRecord {
	r := &resultRecord{job: j, conns: conns, table: j.attempts().name, id: id, term: term}
	r.ctx, r.cancel = context.WithCancel(context.WithoutCancel(term))

	r.termEnded = sync.OnceValue(time.Now)
	r.resignOnce = sync.OnceFunc(r.resign)
	r.stopWatcher = context.AfterFunc(term, r.resignOnce)
	return r
}

// resign follows the end of the term. If that was a stop or a step-down, it ends the attempt without a result.
func (r *resultRecord) resign() {
	r.termEnded() // The time for the last record begins now.

	if !isLost(r.term) {
		_ = r.write(r.job.bypass(), resignSQL) // The job's transaction may still use its slot.
	}
}

// isLost reports whether the term has ended by something else than a stop or a step-down.
func isLost(term context.Context) bool {
	t := termctx.From(term)
	hasResigned := t.Resigned != nil && t.Resigned.Load()
	return errors.Is(context.Cause(term), leader.ErrLeadershipLost) && !hasResigned
}

// end records the result of the run.
func (r *resultRecord) end(result error) {
	defer r.cancel()
	stopLimit := context.AfterFunc(r.term, r.limitWait)
	defer stopLimit()

	switch r.settle(result) {
	case endingSuccess:
		_ = r.write(r.conns, succeedSQL)
	case endingFailure:
		r.writeFailure(result)
	case endingResignation: // resign has written the record.
	case endingLostTerm:
		return // The attempt stays without an end, so that the next leader counts it, even if that is this replica.
	}

	r.job.endedAttempt = r.id
}

// limitWait gives up the record when its time after the end of the term is over. It returns when the record has ended.
func (r *resultRecord) limitWait() {
	remaining := recordWithin - time.Since(r.termEnded())
	limit := time.AfterFunc(max(remaining, time.Second), r.cancel)
	defer limit.Stop()

	<-r.ctx.Done()
}

// settle stops watching the term, and returns how the attempt has ended. If the term is over, it first resigns, or
// waits until the watcher has done so.
func (r *resultRecord) settle(result error) ending {
	r.stopWatcher()
	isTermOver := r.term.Err() != nil
	if isTermOver {
		r.resignOnce()
	}

	switch {
	case result == nil:
		return endingSuccess
	case !isTermOver:
		return endingFailure
	case isLost(r.term):
		return endingLostTerm
	default:
		return endingResignation
	}
}

// writeFailure tries several times, because whatever has failed the job may have broken other connections too.
func (r *resultRecord) writeFailure(failure error) {
	const tries = 3

	text := failure.Error()
	var err error
	for range tries {
		err = r.write(r.conns, failSQL, jobtable.Shorten(text))
		if err == nil || r.term.Err() != nil {
			return
		}

		// Bad data means that the encoding of the database lacks a character of the text.
		if strings.HasPrefix(code(err), classBadData) {
			text = strconv.QuoteToASCII(jobtable.Shorten(text))
		}
	}

	r.job.runner.Logger.WarnContext(r.term, "background job could not record its failure",
		slog.String("loop", r.job.config.Name), termctx.Due(r.term), slog.Any("error", err))
}

// write runs a statement about the attempt, whose further arguments begin at $4.
//
// The transaction has no guard, because it may follow the end of the term, so the next leader cannot find it. Instead
// the server ends it if the replica falls silent before the commit. Otherwise the row would stay locked.
func (r *resultRecord) write(conns lender, statement string, more ...any) error {
	statement = fmt.Sprintf(statement, r.table)
	args := append([]any{termctx.From(r.term).Election, r.job.config.Name, r.id.began}, more...)

	silence := min(max(4*interval(r.term), time.Second), maxLimit)
	options := pgx.TxOptions{BeginQuery: fmt.Sprintf(beginRecordSQL, silence.Milliseconds())}

	return r.job.retryOnTimeout(r.ctx, conns, unguarded(func(ctx context.Context, conn *pgxpool.Conn) error {
		return pgx.BeginTxFunc(ctx, conn, options, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, statement, args...)
			return err
		})
	}))
}
