package guardtx

import (
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// connection returns the connection of the transaction. It returns nil if there is none, or if somebody else may have
// it by now.
func (x *transaction) connection() *pgx.Conn {
	if x.state != stateOpen && !x.keepsConnection() {
		return nil
	}
	return x.Tx.Conn()
}

// keepsConnection reports whether nobody else can get the connection when the transaction ends.
func (x *transaction) keepsConnection() bool {
	return x.lent != nil || isConnection(x.db)
}

// pool returns the transaction's pool. A single connection does not tell its pool, so the elector's stands in for that.
func (x *transaction) pool() Pool {
	if pool, isPool := x.db.(Pool); isPool {
		return pool
	}
	return x.term.Pool
}

func isConnection(db Beginner) bool {
	switch db.(type) {
	case *pgx.Conn, *pgxpool.Conn:
		return true
	default:
		return false
	}
}

// isEndedBySQL reports whether the server has no open transaction on the connection, as after a COMMIT in the
// application's SQL.
func (x *transaction) isEndedBySQL() bool {
	conn := x.connection()
	return conn != nil && isIdle(conn.PgConn())
}

func isIdle(conn *pgconn.PgConn) bool { return conn.TxStatus() == 'I' }
