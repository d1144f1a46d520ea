// Package guardtx runs transactions that commit only while their term goes on. [Run] has the steps in their order:
// begin, mark, work, guard, commit and clean up.
package guardtx

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/catch"
	"github.com/plexsphere/leader-exporter/internal/poolqueue"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// Beginner is a pool or a connection.
type Beginner interface {
	BeginTx(ctx context.Context, options pgx.TxOptions) (pgx.Tx, error)
}

var errEndedBySQL = errors.New("leader: a statement of the function has ended the transaction, " +
	"so its work may have committed without the guard: remove COMMIT and ROLLBACK from the SQL")

// transaction is the [pgx.Tx] that the application's function receives.
type transaction struct {
	pgx.Tx
	marking
	ctx  context.Context //nolint:containedctx // some methods of pgx.Tx get none
	term *termctx.Term
	db   Beginner
	lent *poolqueue.Conn // if db is a pgxpool.Pool

	pid         uint32 // as the connection was told; a pooler invents it
	identity    string // the answer of the mark
	failure     error  // the first one of the mark, the guard or the commit
	isClosed    bool   // by a commit or a rollback
	isCommitted bool
	isLost      bool // the rollback failed, so the server may keep the transaction and its locks
}

// Run is leader.BeginTxFunc.
func Run(ctx context.Context, db Beginner, options pgx.TxOptions, fn func(pgx.Tx) error) error {
	x := &transaction{ctx: ctx, term: termctx.From(ctx), db: db}
	switch pool, isPool := db.(*pgxpool.Pool); {
	case x.term == nil:
		return termctx.ErrNoTerm
	case isPool: // the connection is borrowed here, so that it is still ours after the commit or the rollback
		slot, leave, err := poolqueue.EnterIfWork(ctx, pool)
		if err != nil {
			return x.explain(err)
		}
		defer leave()
		if x.lent, err = poolqueue.Acquire(ctx, pool, slot); err != nil {
			x.term.NoteFailure()
			return x.explain(err)
		}
	case x.term.Guard == "" && !isConnection(db): // a fake elector, perhaps with a fake db
		return x.explain(pgx.BeginTxFunc(ctx, db, options, func(tx pgx.Tx) error {
			return cmp.Or(catch.Readable(fn(tx)), context.Cause(ctx))
		}))
	}
	return x.explain(x.run(options, fn))
}

// RunOn is [Run] on a connection that is already borrowed, which it releases. ctx must belong to a term.
func RunOn(ctx context.Context, conn *poolqueue.Conn, options pgx.TxOptions, fn func(pgx.Tx) error) error {
	x := &transaction{ctx: ctx, term: termctx.From(ctx), db: conn.Pool, lent: conn}
	return x.explain(x.run(options, fn))
}

// explain adds to err what has become of the transaction or of its term.
func (x *transaction) explain(err error) error {
	switch {
	case err == nil || errors.Is(err, ErrCommitUnknown) || errors.Is(err, ErrLeadershipLost):
		return err
	case x.isCommitted:
		return fmt.Errorf("leader: the transaction has committed, but then: %w", err)
	case errors.Is(context.Cause(x.ctx), ErrLeadershipLost): // pgx and fn report the end of ctx without its cause
		return fmt.Errorf("%w: %w", ErrLeadershipLost, err)
	default:
		return err
	}
}

func (x *transaction) run(options pgx.TxOptions, fn func(pgx.Tx) error) (err error) {
	defer func() { err = x.cleanUp(err) }()
	if err := x.begin(options); err != nil {
		x.term.NoteFailure()
		return err
	}
	if err = catch.Readable(fn(x)); err == nil && !x.isCommitted {
		err = x.Commit(x.ctx)
	}
	if x.failure != nil && !errors.Is(err, x.failure) { // it is the cause of what fn has seen, or fn has ignored it
		return x.failure
	}
	return err
}

func (x *transaction) begin(options pgx.TxOptions) error {
	x.isMarked, x.isWorking = x.term.Mark == "", x.term.Mark == ""
	db := x.db
	if x.lent != nil {
		db = x.lent
	} else if wrapped, ok := db.(Pool); ok {
		defer poolqueue.WarnOfWait(x.ctx, wrapped)()
	}
	tx, err := db.BeginTx(x.ctx, options)
	if err != nil {
		return err
	}
	if x.Tx = tx; tx.Conn() != nil {
		x.pid = tx.Conn().PgConn().PID()
	}
	return nil
}

// mark lets the next leader find the transaction. It also checks the server and the database, which the last guard does
// not. [marking] says when it is sent.
func (x *transaction) mark(ctx context.Context) {
	if x.isMarked || x.isClosed || x.failure != nil || ctx.Err() != nil { // pgx sends nothing after the end of ctx
		return
	}
	ctx, cancel := x.alsoUntil(ctx)
	defer cancel()
	x.isMarked = true
	x.identity, x.failure = check(ctx, x.term.Mark, onPgx(x.Tx, x.Rollback))
}

// Commit runs the guard and commits.
func (x *transaction) Commit(ctx context.Context) error {
	if x.failure != nil || x.isClosed {
		return cmp.Or(x.failure, pgx.ErrTxClosed)
	}
	ctx, cancel := x.alsoUntil(ctx)
	defer cancel()
	if x.failure = x.guard(ctx); x.failure != nil {
		return x.failure
	}
	x.isClosed = true
	err := commit(ctx, x.Tx, x.keepsConnection(), x.term.Grace())
	if err != nil && !IsServerError(err) && !errors.Is(err, pgx.ErrTxCommitRollback) {
		err = fmt.Errorf("%w: %w", ErrCommitUnknown, cmp.Or(ctx.Err(), err))
	}
	x.failure, x.isCommitted = err, err == nil
	return err
}

func (x *transaction) guard(ctx context.Context) error {
	if x.isEndedBySQL() {
		return errEndedBySQL
	}
	if x.mark(ctx); x.failure != nil {
		return x.failure
	}
	identity, err := check(ctx, x.term.LastGuard, onPgx(x.Tx, x.Rollback))
	if err == nil && identity != x.identity { // as after COMMIT AND CHAIN
		return errEndedBySQL
	}
	return err
}

// Rollback implements [pgx.Tx].
func (x *transaction) Rollback(ctx context.Context) error {
	if x.isClosed {
		return pgx.ErrTxClosed
	}
	if x.isEndedBySQL() {
		x.failure = cmp.Or(x.failure, errEndedBySQL)
	}
	x.isClosed = true
	err := x.Tx.Rollback(ctx)
	x.isLost = err != nil
	return err
}

// cleanUp rolls back, gives the connection back, and ends a session whose connection was lost. It adds what it learns
// to err.
func (x *transaction) cleanUp(err error) error {
	if x.Tx != nil {
		if c := x.connection(); c != nil && (errors.Is(err, errOtherServer) || staysReadOnly(c, err, x.term.Interval)) {
			_ = c.Close(x.ctx) // otherwise the pool could lend it for the next transaction too
		}
		if _ = x.Rollback(x.ctx); errors.Is(x.failure, errEndedBySQL) && !errors.Is(err, errEndedBySQL) {
			err = fmt.Errorf("%w: %w", errEndedBySQL, err)
		}
	}
	pool, isPool := x.db.(Pool)
	// The next leader ends what a lost term leaves.
	if !isPool || !x.isLost || x.term.End == nil || errors.Is(errors.Join(err, context.Cause(x.ctx)), ErrLeadershipLost) {
		x.giveBack("")
		return err
	}
	x.giveBack(x.term.End(parseIdentity(x.identity, x.pid)))
	ctx, cancel := context.WithTimeout(x.ctx, x.term.Grace())
	defer cancel()
	_, answer := pool.Exec(ctx, x.term.Mark)
	refusal := reportRefusal(x.term, answer)
	if refusal != nil { // the next leader has ended the session
		return fmt.Errorf("%w: %w", ErrLeadershipLost, err)
	}
	return err
}

func (x *transaction) isEndedBySQL() bool {
	return x.connection() != nil && x.connection().PgConn().TxStatus() == 'I'
}

// alsoUntil returns a context of the transaction that also ends with ctx, which need not belong to the term.
func (x *transaction) alsoUntil(ctx context.Context) (context.Context, func()) {
	if ctx.Done() == x.ctx.Done() {
		return x.ctx, func() {}
	}
	both, cancel := context.WithCancelCause(x.ctx)
	stop := context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })
	if ctx.Err() != nil {
		cancel(context.Cause(ctx))
	}
	return both, func() { stop(); cancel(nil) }
}
