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

// Commit commits tx, which db has begun. When ctx has ended, it waits for grace and then closes the socket.
//
// A cancel request would end the server's wait for a synchronous standby, and make the commit visible without it. pgx
// sends one whenever it gives a connection up, and has no setting against that. So Commit takes the connection's secret
// key away, without which the server ignores the request.
func Commit(ctx context.Context, db any, tx pgx.Tx, grace time.Duration) error {
	if tx.Conn() == nil {
		return tx.Commit(ctx)
	}
	conn := tx.Conn().PgConn()
	key, socket := conn.SecretKey(), conn.Conn()
	switch db.(type) {
	case *pgx.Conn, *pgxpool.Conn: // nobody else gets the connection after the commit, so the key can be put back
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

// Discard takes a connection that pgx has given up out of its pool. If the server does not answer, the connection would
// keep its place for 15 seconds, so Discard waits only for grace. The server may also keep the session and its locks.
// So Discard then runs the statement end on another connection, unless it is empty.
func Discard(ctx context.Context, pool *pgxpool.Pool, conn *pgxpool.Conn, grace time.Duration, end string) {
	const attempts = 5 // other connections may be lost too
	if closesWithin(conn.Conn().PgConn().CleanupDone(), grace) {
		conn.Release()
	} else if taken, beforeClose := conn.Hijack(), pool.Config().BeforeClose; beforeClose != nil {
		beforeClose(taken)
	}
	for i := 0; i < attempts && end != ""; i++ {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace<<i)
		if pool.AcquireFunc(ctx, func(other *pgxpool.Conn) error {
			_, err := safesql.Query(ctx, other.Conn().PgConn(), end)
			return err
		}) == nil {
			end = ""
		}
		cancel()
	}
}

// StaysReadOnly reports whether err says that conn cannot write, and did so more than patience ago. A new connection
// may then get other defaults from its role or its database.
func StaysReadOnly(conn *pgx.Conn, err error, patience time.Duration) bool {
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
