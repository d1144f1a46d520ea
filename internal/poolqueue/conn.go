package poolqueue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// ErrNoAnswer says that a limit for the database has passed.
var ErrNoAnswer = errors.New("no answer from the database")

// longestLimit is as far as acquireWithin doubles its limit.
const longestLimit = time.Minute

// Conn is a connection that was borrowed from Pool.
type Conn struct {
	*pgxpool.Conn
	Pool *pgxpool.Pool

	keptBy   *Slot  // set by [Slot.Keep]
	recordIn *queue // set by [AcquireForRecord]
}

// acquireWithin has a limit for the pool's login or ping, which may never be answered. A full pool is no failure, so it
// then asks again with twice the limit.
func acquireWithin(ctx context.Context, pool *pgxpool.Pool, limit time.Duration) (*Conn, error) {
	for {
		limited, cancel := context.WithTimeout(ctx, limit)
		conn, err := acquire(limited, pool)
		isLate := limited.Err() != nil && ctx.Err() == nil
		cancel()

		if err == nil || !isLate {
			return conn, err
		}
		if !isFull(pool) {
			return nil, fmt.Errorf("%w: %w", err, ErrNoAnswer)
		}

		limit = min(2*limit, longestLimit)
	}
}

func acquire(ctx context.Context, pool *pgxpool.Pool) (*Conn, error) {
	lent, err := pool.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	return &Conn{Conn: lent, Pool: pool}, nil
}

func isFull(pool *pgxpool.Pool) bool {
	stat := pool.Stat()
	return stat.AcquiredConns() >= stat.MaxConns()
}

// Release returns the connection to its pool, or to its slot after [Slot.Keep]. If pgx has given the connection up,
// Release waits at most grace for the server.
func (c *Conn) Release(grace time.Duration) {
	if q := c.recordIn; q != nil {
		q.runningRecords.Add(-1) // This comes first, because the next record may get this connection.
		defer q.recordEnded.notify()
	}

	session := c.Conn.Conn().PgConn()
	switch {
	case session.IsClosed():
		c.releaseClosed(session, grace)
	case c.keptBy != nil && isIdle(session):
		c.keptBy.kept = &Conn{Conn: c.Conn, Pool: c.Pool}
	default:
		c.Conn.Release()
	}
}

// isIdle reports whether the session has neither a running statement nor an open transaction.
func isIdle(session *pgconn.PgConn) bool {
	const outsideTransaction = 'I'
	return !session.IsBusy() && session.TxStatus() == outsideTransaction
}

// releaseClosed frees the place of a connection that pgx has given up. If the server does not answer, the pool would
// count the connection for 15 seconds. So releaseClosed takes it out of the pool after grace.
func (c *Conn) releaseClosed(session *pgconn.PgConn, grace time.Duration) {
	timer := time.NewTimer(grace)
	defer timer.Stop()

	select {
	case <-session.CleanupDone():
		c.Conn.Release()
	case <-timer.C:
		taken := c.Hijack()

		// The pool does not call its hook for a connection that was taken out.
		if beforeClose := c.Pool.Config().BeforeClose; beforeClose != nil {
			beforeClose(taken)
		}
	}
}
