package guardtx

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/safesql"
)

// Pool is a [pgxpool.Pool], or a type that embeds one.
type Pool interface {
	AcquireFunc(ctx context.Context, fn func(*pgxpool.Conn) error) error
	Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error)
	Stat() *pgxpool.Stat
}

func isConnection(db Beginner) bool {
	switch db.(type) {
	case *pgx.Conn, *pgxpool.Conn:
		return true
	default:
		return false
	}
}

// keepsConnection reports whether nobody else can get the connection when the transaction ends.
func (x *transaction) keepsConnection() bool { return x.lent != nil || isConnection(x.db) }

// connection returns nil if the transaction has none, or if somebody else may have it by now.
func (x *transaction) connection() *pgx.Conn {
	if x.isClosed && !x.keepsConnection() {
		return nil
	}
	return x.Tx.Conn()
}

// commit commits tx. When ctx has ended, it waits for grace and then closes the socket.
//
// A cancel request would end the server's wait for a synchronous standby, and make the commit visible without it. pgx
// sends one whenever it gives a connection up, and has no setting against that. So commit takes the connection's secret
// key away, without which the server ignores the request.
func commit(ctx context.Context, tx pgx.Tx, keepsConnection bool, grace time.Duration) error {
	if tx.Conn() == nil {
		return tx.Commit(ctx)
	}
	conn := tx.Conn().PgConn()
	key, socket := conn.SecretKey(), conn.Conn()
	if keepsConnection { // so the key can be put back
		kept := slices.Clone(key)
		clear(key)
		key = nil
		defer func() {
			if !conn.IsClosed() {
				copy(conn.SecretKey(), kept)
			}
		}()
	}
	answered := make(chan struct{})
	defer close(answered)
	defer context.AfterFunc(ctx, func() {
		if !closesWithin(answered, grace) {
			clear(key)
			safesql.Abort(socket)
		}
	})()
	return tx.Commit(context.WithoutCancel(ctx))
}

func closesWithin(done <-chan struct{}, limit time.Duration) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-timer.C:
		return false
	}
}

// giveBack returns a borrowed connection to its pool. It then runs the statement end there, unless that is empty.
func (x *transaction) giveBack(end string) {
	const attempts = 5 // other connections may be lost too
	pool, _ := x.db.(Pool)
	conn, grace := x.lent, x.term.Grace()
	if conn != nil && !conn.Conn.Conn().IsClosed() {
		conn.Release(0)
		conn = nil
	}
	if conn == nil && end == "" {
		return
	}
	go func() {
		if conn != nil {
			conn.Release(grace)
		}
		for i := 0; i < attempts && end != ""; i++ {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(x.ctx), grace<<i)
			if pool.AcquireFunc(ctx, func(other *pgxpool.Conn) error {
				_, err := safesql.Query(ctx, other.Conn().PgConn(), end)
				return err
			}) == nil {
				end = ""
			}
			cancel()
		}
	}()
}

// staysReadOnly reports whether err says that conn cannot write, and did so more than patience ago. A new connection
// may then get other defaults from its role or its database.
func staysReadOnly(conn *pgx.Conn, err error, patience time.Duration) bool {
	const codeReadOnly, key = "25006", "leader.readOnlySince" // manual, "PostgreSQL Error Codes"
	if server, ok := errors.AsType[*pgconn.PgError](err); !ok || server.Code != codeReadOnly {
		return false
	}
	since, known := conn.PgConn().CustomData()[key].(time.Time)
	if !known {
		conn.PgConn().CustomData()[key] = time.Now()
	}
	return known && time.Since(since) > patience
}
