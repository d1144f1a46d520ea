// Package connstring turns a connection string and its password into the settings of pgx.
//
// # Connection strings
//
// These rules also apply to libpq's variables:
//
//   - Pool settings, PostgreSQL settings and other drivers' harmless parameters are ignored with a warning.
//   - A security setting that pgx cannot honour, such as sslcrl, is an error.
//   - An unknown parameter is an error, because it may be a mistyped sslmode. That includes a server setting that is
//     newer than the exporter.
//
// A connection string that could lead to the wrong database is an error too.
//
// Connections that trust the same root certificates share one copy of them, so a large CA bundle needs little memory.
// The file is still read for each connection.
//
// # Password commands
//
// A command is killed after 30 seconds, and a failed one runs again after 10 seconds. Its stdout holds the token, and
// never shows. Its stderr goes only to the log or the terminal. Its time counts toward the poll timeout, so a slow
// command makes check and jobs fail. While a connection is open, a poll waits for at most half that timeout, and
// polling then continues beside the command.
package connstring
