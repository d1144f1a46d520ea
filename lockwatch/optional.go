package lockwatch

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/safesql"
)

// optional is a function that polls can do without. Some managed servers refuse such functions, and their error codes
// differ. So after an error of the server, the watcher tries each function by itself.
type optional struct {
	name    string
	call    string // as it appears in statements
	instead string // replaces the call
	try     string // an expression that calls only this function
	effect  string // of doing without it; empty if instead has the same result
}

// optionalFunctions returns all of them. Polls cannot do without the others: the clocks, pg_locks and pg_database.
func optionalFunctions() []optional {
	return []optional{
		{
			"pg_control_system", `(pg_control_system()).system_identifier`, `0 AS system_identifier`, `pg_control_system()`,
			"another cluster at the same address looks like a restarted server",
		},
		{
			"pg_postmaster_start_time", `pg_postmaster_start_time()`, `NULL::timestamptz`, `pg_postmaster_start_time()`,
			"a restart of the server, or another primary at its address, can stay unnoticed",
		},
		{
			"pg_is_in_recovery", `pg_is_in_recovery()`, `current_setting('in_hot_standby')::bool`, `pg_is_in_recovery()`,
			"",
		},
		{
			"pg_get_userbyid", `pg_get_userbyid(`, `(SELECT rolname FROM pg_roles WHERE oid = `, `pg_get_userbyid(10)`, "",
		},
		{
			"pg_stat_get_activity", `pg_stat_get_activity(coalesce(l.pid, 0))`,
			`json_populate_record(NULL::pg_stat_activity, json_build_object('pid', l.pid))`, // all other columns are NULL
			`pg_stat_get_activity(pg_backend_pid())`, "the name, user and address of the holder are missing",
		},
		{
			"pg_prepared_xact", `pg_prepared_xact()`, `(SELECT NULL::xid AS transaction, NULL AS gid, NULL::oid AS ownerid)`,
			`count(*) FROM pg_prepared_xact()`, "a prepared transaction that holds the lock has no name",
		},
	}
}

// withoutFunctions replaces the calls of the functions.
func withoutFunctions[SQL ~string](sql SQL, functions []optional) SQL {
	for _, function := range functions {
		sql = SQL(strings.ReplaceAll(string(sql), function.call, function.instead))
	}
	return sql
}

// findRefused tries each optional function after a statement has failed. It reports whether the server refuses others
// than before.
func (w *Watcher) findRefused(ctx context.Context, failure error) bool {
	if !isServerError(failure) || w.conn.IsClosed() {
		return false
	}

	// Ask first, so that a grant in between is not missed. If the server refuses the question, no grant is awaited.
	w.conn.lacksGrant, _ = w.lacksGrant(ctx, w.conn)

	var refused []optional
	for _, function := range optionalFunctions() {
		_, err := safesql.Query(ctx, w.conn.PgConn, w.cfg.settings()+"SELECT "+function.try)
		if isServerError(err) {
			refused = append(refused, function)
		} else if err != nil {
			return false // the connection has failed
		}
	}
	if slices.Equal(refused, w.conn.refused) {
		return false
	}

	w.setRefused(refused)
	return true
}

// setRefused lets the kept connection do without these functions.
func (w *Watcher) setRefused(refused []optional) {
	w.conn.refused = refused
	w.conn.statement = w.cfg.statement(refused)
	w.transitions.logRefused(refused)
}

// isServerError reports whether the server refused a statement. A timeout does not count.
func isServerError(err error) bool {
	var pgErr *pgconn.PgError
	return errors.As(err, &pgErr) && pgErr.Code != "57014"
}
