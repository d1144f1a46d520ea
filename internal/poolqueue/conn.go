package poolqueue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

// ErrNoAnswer says that a limit for the database has passed.
var ErrNoAnswer = errors.New("no answer from the database")

// Conn is a connection that was borrowed from Pool.
type Conn struct {
	*pgxpool.Conn
	Pool     *pgxpool.Pool
	keptBy   *Slot  // see [Slot.Keep]
	recordIn *queue // nil unless the connection is that of a record
}

// acquireWithin has a limit for the pool's login or ping, which may never be answered. While the pool is full, it goes
// on waiting.
func acquireWithin(ctx context.Context, pool *pgxpool.Pool, limit time.Duration) (*Conn, error) {
	for ; ; limit = min(2*limit, time.Minute) {
		limited, cancel := context.WithTimeout(ctx, limit)
		conn, err := acquire(limited, pool)
		isLate := limited.Err() != nil && ctx.Err() == nil
		if cancel(); err == nil || !isLate {
			return conn, err
		}
		if !isFull(pool) {
			return nil, fmt.Errorf("%w: %w", err, ErrNoAnswer)
		}
	}
}

func isFull(pool *pgxpool.Pool) bool {
	stat := pool.Stat()
	return stat.AcquiredConns() >= stat.MaxConns()
}

func acquire(ctx context.Context, pool *pgxpool.Pool) (*Conn, error) {
	lent, err := pool.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	return &Conn{Conn: lent, Pool: pool}, nil
}

// Release returns the connection to its pool. If pgx has given it up and the server does not answer, the pool would
// count it for 15 seconds. So Release takes it out after grace.
func (c *Conn) Release(grace time.Duration) {
	if q := c.recordIn; q != nil {
		q.runningRecords.Add(-1) // first, because the next record may get this connection
		defer q.recordEnded.notify()
	}
	conn := c.Conn.Conn()
	if c.keptBy != nil && !conn.IsClosed() && !conn.PgConn().IsBusy() && conn.PgConn().TxStatus() == 'I' {
		c.keptBy.kept = &Conn{Conn: c.Conn, Pool: c.Pool}
		return
	}
	if !conn.IsClosed() {
		c.Conn.Release()
		return
	}
	timer := time.NewTimer(grace)
	defer timer.Stop()
	select {
	case <-conn.PgConn().CleanupDone():
		c.Conn.Release()
	case <-timer.C:
		if taken, beforeClose := c.Hijack(), c.Pool.Config().BeforeClose; beforeClose != nil {
			beforeClose(taken)
		}
	}
}
