package leader

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// ErrCommitUnknown is wrapped by the error of [BeginFunc] and [BeginTxFunc] if the server did not answer the commit.
// The transaction may have committed, or may still commit. Read your data before you repeat it.
var ErrCommitUnknown = errors.New("leader: the result of the commit is unknown")

type beginner = interface {
	BeginTx(ctx context.Context, options pgx.TxOptions) (pgx.Tx, error)
}

// BeginFunc runs fn in a transaction that commits only if the replica still leads. db is a pool or a connection, in the
// database of the leader's lock. ctx comes from [Elector.Do], [Elector.Term] or [Elector.Wait]; otherwise BeginFunc
// returns [ErrNoTerm] without calling fn.
//
// If another replica has taken over, BeginFunc rolls back and returns an error that wraps [ErrLeadershipLost]. This
// also holds if this replica has not noticed it yet: PostgreSQL refuses the transaction. It refuses it too if db leads
// to another server than the lock, as during a failover. BeginFunc then closes that connection. The next leader ends
// the session of a transaction that is still in fn, and waits for one that is committing. If db is no pool, the
// error may then tell only of the ended session.
//
// The end of ctx does not cancel a commit. BeginFunc waits up to a second more, and then returns [ErrCommitUnknown].
func BeginFunc(ctx context.Context, db interface {
	BeginTx(ctx context.Context, options pgx.TxOptions) (pgx.Tx, error)
}, fn func(tx pgx.Tx) error,
) error {
	return BeginTxFunc(ctx, db, pgx.TxOptions{}, fn)
}

// BeginTxFunc is [BeginFunc] with options, such as an isolation level.
func BeginTxFunc(ctx context.Context, db interface {
	BeginTx(ctx context.Context, options pgx.TxOptions) (pgx.Tx, error)
}, options pgx.TxOptions, fn func(tx pgx.Tx) error,
) (err error) {
	t := termctx.From(ctx)
	switch pool, isPool := db.(*pgxpool.Pool); {
	case t == nil:
		return ErrNoTerm
	case t.Guard == "": // a fake elector, perhaps with a fake db
		err = pgx.BeginTxFunc(ctx, db, options, func(tx pgx.Tx) error { return cmp.Or(fn(tx), context.Cause(ctx)) })
	case isPool:
		err = transactInPool(ctx, t, pool, options, fn)
	default:
		err = transact(ctx, t, db, options, fn)
	}
	// pgx and fn report the end of ctx without its cause.
	if err != nil && !errors.Is(err, ErrCommitUnknown) && !errors.Is(err, ErrLeadershipLost) &&
		errors.Is(context.Cause(ctx), ErrLeadershipLost) {
		return fmt.Errorf("%w: %w", ErrLeadershipLost, err)
	}
	return err
}

// transactInPool is transact on a connection of the pool. If its session ends, the next leader may have ended it, so
// transactInPool asks on another connection whether the term goes on.
func transactInPool(ctx context.Context, t *termctx.Term, pool *pgxpool.Pool, options pgx.TxOptions,
	fn func(pgx.Tx) error,
) (err error) {
	conn, err := pool.Acquire(ctx)
	if err != nil {
		return err
	}
	defer func() {
		if !conn.Conn().IsClosed() {
			conn.Release()
			return
		}
		// A commit must not be ended, and the next leader ends what a lost term leaves.
		if err == nil || errors.Is(err, ErrCommitUnknown) ||
			errors.Is(errors.Join(err, context.Cause(ctx)), ErrLeadershipLost) {
			go guardtx.Discard(ctx, pool, conn, t.Grace(), "")
			return
		}
		go guardtx.Discard(ctx, pool, conn, t.Grace(), t.End(conn.Conn().PgConn().PID()))
		ctx, cancel := context.WithTimeout(ctx, t.Grace())
		defer cancel()
		if _, answer := pool.Exec(ctx, t.Mark); answer != nil && refused(t, answer) != nil {
			err = fmt.Errorf("%w: %w", ErrLeadershipLost, err)
		}
	}()
	return transact(ctx, t, conn, options, fn)
}

// transact runs the mark, fn, the guard and the commit.
func transact(ctx context.Context, t *termctx.Term, db beginner, options pgx.TxOptions, fn func(pgx.Tx) error) error {
	tx := &guardtx.Marked{}
	var err, errMark error
	tx.Send = func() { errMark = guardWith(ctx, tx.Tx, t.Mark) }
	if conn, ok := db.(*pgxpool.Conn); ok && options.BeginQuery == "" { // saves a round trip
		errMark = tx.BeginOn(ctx, conn, options, t.Mark)
		errMark = cmp.Or(refused(t, errMark), errMark)
	} else if tx.Tx, err = db.BeginTx(ctx, options); err != nil {
		return err
	}
	defer func() { _ = tx.Rollback(ctx) }()
	if errMark == nil {
		if err = fn(tx); err == nil {
			tx.Mark() // it checks the server and the database, which the last guard does not
		}
	}
	if err = cmp.Or(errMark, err); err == nil {
		err = guardWith(ctx, tx.Tx, t.LastGuard)
	}
	if c := tx.Tx.Conn(); c != nil && (errors.Is(err, errOtherServer) || guardtx.StaysReadOnly(c, err, t.Interval)) {
		_ = c.Close(ctx) // otherwise the pool could lend it for the next transaction too
	}
	if err != nil {
		return err
	}
	err = guardtx.Commit(ctx, db, tx.Tx, t.Grace())
	if err == nil || isServerError(err) || errors.Is(err, pgx.ErrTxCommitRollback) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrCommitUnknown, cmp.Or(ctx.Err(), err))
}
