package guardtx

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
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
		select {
		case <-answered:
		case <-time.After(grace):
			clear(key)
			safesql.Abort(socket)
		}
	})()
	return tx.Commit(context.WithoutCancel(ctx))
}

// Release gives conn back to its pool. If pgx has given it up and its server does not answer, it would keep its place
// for 15 seconds. Release frees the place after grace, for the next transaction.
func Release(pool *pgxpool.Pool, conn *pgxpool.Conn, grace time.Duration) {
	if !conn.Conn().IsClosed() {
		conn.Release()
		return
	}
	go func() {
		select {
		case <-conn.Conn().PgConn().CleanupDone():
			conn.Release()
		case <-time.After(grace):
			if taken, beforeClose := conn.Hijack(), pool.Config().BeforeClose; beforeClose != nil {
				beforeClose(taken)
			}
		}
	}()
}
