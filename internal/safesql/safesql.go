// Package safesql sends SQL statements whose meaning other database roles cannot change.
//
// PostgreSQL looks up functions and operators in the schemas of search_path. A role that can create objects in one of
// those schemas can replace PostgreSQL's own functions. The caller would then run code of that role with its own
// rights. To prevent that, each message sets its own search_path.
//
// Each message is one transaction. Settings made with SET LOCAL end with it, so they do not affect other clients of a
// connection pooler.
package safesql

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// searchPath begins every message.
const searchPath = "SET LOCAL search_path = pg_catalog, pg_temp; "

// ReadOnly can begin the statements of [Query], if no transaction is open.
const ReadOnly = "SET TRANSACTION READ ONLY; "

// closeTimeout limits how long Close waits to tell the server that the session ends.
const closeTimeout = time.Second

// Query sends statements as one message of the simple query protocol. It returns the result of the last statement, in
// text format.
//
// Query returns when ctx ends, whatever the context watcher of conn does, and even if the deadlines of its socket do
// not work. It then closes the socket. After an error, do not use conn again, unless the error is a [pgconn.PgError]
// and conn is still open.
func Query(ctx context.Context, conn *pgconn.PgConn, sql string) (*pgconn.Result, error) {
	return send(ctx, conn, searchPath+sql)
}

// QueryQualified is Query for one statement that names the schema of each function and type, and uses no operator. It
// sends the statement as it is, because some connection poolers refuse a message that begins with SET, or tie the
// client to a session of the server for good.
func QueryQualified(ctx context.Context, conn *pgconn.PgConn, sql string) (*pgconn.Result, error) {
	return send(ctx, conn, sql)
}

// Ping sends SELECT 1, which needs no search_path because it uses no function or operator.
func Ping(ctx context.Context, conn *pgconn.PgConn) error {
	_, err := send(ctx, conn, "SELECT 1")
	return err
}

// Prepared runs statements like those of [QueryQualified], but the server parses one only if it differs from the last.
// It belongs to one connection, which must not go through a pooler. The zero value is ready to use.
type Prepared struct{ name, sql string }

// Query runs the statement. See [Query] for ctx and errors.
func (p *Prepared) Query(ctx context.Context, conn *pgconn.PgConn, sql string) (*pgconn.Result, error) {
	return exchange(ctx, conn, func() (*pgconn.Result, error) {
		if sql != p.sql {
			p.name, p.sql = cmp.Or(p.name, rand.Text()), "" // no other client's statement can have this name
			if err := conn.Deallocate(context.Background(), p.name); err != nil {
				return nil, err
			}
			if _, err := conn.Prepare(context.Background(), p.name, sql, nil); err != nil {
				return nil, err
			}
			p.sql = sql
		}
		result := conn.ExecPrepared(context.Background(), p.name, nil, nil, nil).Read()
		return result, result.Err
	})
}

func send(ctx context.Context, conn *pgconn.PgConn, message string) (*pgconn.Result, error) {
	return exchange(ctx, conn, func() (last *pgconn.Result, err error) {
		results := conn.Exec(context.Background(), message)
		for results.NextResult() {
			last = results.ResultReader().Read()
		}
		return last, results.Close()
	})
}

// exchange calls talk, and closes the socket if ctx ends first.
func exchange(ctx context.Context, conn *pgconn.PgConn, talk func() (*pgconn.Result, error)) (*pgconn.Result, error) {
	socket := conn.Conn()
	stop := context.AfterFunc(ctx, func() { Abort(socket) })
	last, err := talk()
	switch {
	case !stop() && err != nil:
		return nil, fmt.Errorf("%w: %w", context.Cause(ctx), err)
	case ctx.Err() != nil: // the answer arrived as ctx ended, which may have closed the socket
		return nil, context.Cause(ctx)
	case err != nil:
		return nil, err
	case last == nil:
		return nil, errors.New("the server returned no result")
	default:
		return last, nil
	}
}

// Close ends the session and closes the socket. It does not rely on pgx for the socket: after a timeout, pgx closes it
// in the background, which can take 15 seconds.
func Close(conn *pgconn.PgConn) {
	socket := conn.Conn()
	defer time.AfterFunc(closeTimeout, func() { Abort(socket) }).Stop()
	_ = conn.Close(context.Background())
	Abort(socket)
}

// Abort closes the socket at once. That also ends reads and writes of other goroutines, which a deadline would not do
// on every kind of connection: a tunnel through SSH, for example, has none.
func Abort(socket net.Conn) {
	if encrypted, ok := socket.(*tls.Conn); ok {
		socket = encrypted.NetConn() // Close of a tls.Conn sends a message first
	}
	_ = socket.Close()
}
