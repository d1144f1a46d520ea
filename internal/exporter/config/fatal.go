package config

import "github.com/jackc/pgx/v5/pgconn"

// closeOnFatal makes a fatal error end the connection in any language of the server. pgx's own handler compares the
// translated severity. If it misses the error, pgx reports only that the server hung up, and at a login it drops what
// a handler has added to the error.
func closeOnFatal(config *pgconn.Config) {
	onError := config.OnPgError
	config.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
		staysOpen := onError(conn, err)
		return staysOpen && err.SeverityUnlocalized != "FATAL"
	}
}
