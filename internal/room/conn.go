package room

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
	Pool  *pgxpool.Pool
	place *Place // can be nil
}

// Acquire borrows a connection for the place, which can be nil. It logs a long wait.
func Acquire(ctx context.Context, pool *pgxpool.Pool, p *Place) (*Conn, error) {
	defer WarnOfWait(ctx, pool)()
	return acquire(ctx, pool, p)
}

// AcquireWithin is [Acquire] with a limit for the pool's login or ping, which may never be answered. It then returns an
// error that wraps [ErrNoAnswer]. While the pool is full, it goes on waiting.
func (p *Place) AcquireWithin(ctx context.Context, limit time.Duration) (*Conn, error) {
	defer WarnOfWait(ctx, p.pool)()
	for ; ; limit = min(2*limit, time.Minute) {
		limited, cancel := context.WithTimeout(ctx, limit)
		conn, err := acquire(limited, p.pool, p)
		isLate := limited.Err() != nil && ctx.Err() == nil
		if cancel(); err == nil || !isLate {
			return conn, err
		}
		if !isFull(p.pool) {
			return nil, fmt.Errorf("%w: %w", err, ErrNoAnswer)
		}
	}
}

func isFull(pool *pgxpool.Pool) bool {
	stat := pool.Stat()
	return stat.AcquiredConns() >= stat.MaxConns()
}

func acquire(ctx context.Context, pool *pgxpool.Pool, p *Place) (*Conn, error) {
	lent, err := pool.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	c := &Conn{Conn: lent, Pool: pool, place: p}
	if p != nil {
		p.room.change(pool, func() { p.conn = c })
	}
	return c, nil
}

// Release returns the connection to its pool. If pgx has given it up and the server does not answer, the pool would
// count it for 15 seconds. So Release takes it out after grace.
func (c *Conn) Release(grace time.Duration) {
	if p := c.place; p != nil { // first, or the room would promise this connection to another place
		p.room.change(c.Pool, func() {
			if p.conn == c {
				p.conn = nil
			}
		})
	}
	conn := c.Conn.Conn()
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
