package pgconnect

import (
	"cmp"

	"github.com/jackc/pgx/v5/pgconn"
)

// CloseOnFatal makes each FATAL error close the connection, after config.OnPgError has seen it.
//
// pgx's default handler misses a FATAL that the server has translated, and an application's may miss any. pgx then
// reports only that the server hung up, and does not return the error while it waits for a notification.
func CloseOnFatal(config *pgconn.Config) {
	onError := config.OnPgError
	config.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
		staysOpen := onError == nil || onError(conn, err)

		// A pooler may send only the field that PostgreSQL translates.
		return staysOpen && cmp.Or(err.SeverityUnlocalized, err.Severity) != "FATAL"
	}
}
