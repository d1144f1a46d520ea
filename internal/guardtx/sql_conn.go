package guardtx

import (
	"context"
	"database/sql"
	sqldriver "database/sql/driver"
	"errors"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// sqlConn is a connection that is borrowed from a [sql.DB]. Unlike a transaction of DB.BeginTx, it is still ours after
// the commit or the rollback.
type sqlConn struct {
	*sql.Conn
	pgx *pgconn.PgConn // It is nil with another driver.
}

// beginSQL borrows a connection and begins a transaction. It skips all idle connections that are dead.
func beginSQL(ctx context.Context, db *sql.DB, options *sql.TxOptions) (conn sqlConn, tx *sql.Tx, err error) {
	const triesOfBeginTx = 3

	for range db.Stats().Idle + triesOfBeginTx {
		conn, err = borrowSQL(ctx, db)
		if err != nil {
			break
		}

		tx, err = conn.BeginTx(ctx, options)
		if err == nil {
			break
		}

		isDead := errors.Is(err, sqldriver.ErrBadConn) || conn.isClosedByPgx()
		conn.release(ctx)
		if !isDead {
			break
		}
	}
	return conn, tx, err
}

func borrowSQL(ctx context.Context, db *sql.DB) (sqlConn, error) {
	borrowed, err := db.Conn(ctx)
	if err != nil {
		return sqlConn{}, err
	}

	// The interfaces spare us importing the drivers, which would register them.
	conn := sqlConn{Conn: borrowed}
	_ = borrowed.Raw(func(driverConn any) error {
		if wrapper, isWrapped := driverConn.(interface{ Raw() sqldriver.Conn }); isWrapped { // as by otelsql
			driverConn = wrapper.Raw()
		}
		if ofPgx, isPgx := driverConn.(interface{ Conn() *pgx.Conn }); isPgx {
			conn.pgx = ofPgx.Conn().PgConn()
		}
		return nil
	})
	return conn, nil
}

// release gives the connection back, once its transaction has ended. ctx is that of BeginTx.
//
// pgx cancels a statement in the background, and DB.Close does not wait for that. So release does, or a process that
// exits would leave the statement running.
func (c sqlConn) release(ctx context.Context) {
	// After the end of ctx, database/sql may be closing the connection on another goroutine, so nobody may ask it.
	if c.pgx != nil && (ctx.Err() != nil || c.isClosedByPgx()) {
		closesWithin(c.pgx.CleanupDone(), sqlGrace)
	}
	_ = c.Close()
}

// explainBusy replaces the guard's error if Rows are still open. lib/pq then tells only by a text, and pgx calls a
// healthy connection bad.
func (c sqlConn) explainBusy(err error) error {
	if err != nil && strings.Contains(err.Error(), "already a query being processed") {
		return errRowsOpen
	}
	if c.pgx == nil || !errors.Is(err, sqldriver.ErrBadConn) {
		return err
	}

	_ = c.Raw(func(any) error {
		if c.pgx.IsBusy() {
			err = errRowsOpen
		}
		return nil
	})
	return err
}

func (c sqlConn) isClosedByPgx() bool {
	if c.pgx == nil {
		return false
	}

	isClosed := true // Raw fails if database/sql has discarded the connection.
	_ = c.Raw(func(any) error {
		isClosed = c.pgx.IsClosed()
		return nil
	})
	return isClosed
}
