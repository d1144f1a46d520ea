package lockwatch

import (
	"fmt"
	"slices"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/sqlblock"
)

// settingsSQL begins every statement. Its settings end with the transaction.
const settingsSQL sqlblock.Block = `
	SET LOCAL statement_timeout = $milliseconds;
	SET TRANSACTION READ ONLY;

	-- The result has the same text format on every server, with names as the bytes that the server stores.
	SET LOCAL DateStyle = ISO;
	SET LOCAL TimeZone = UTC;
	SET LOCAL client_encoding = SQL_ASCII;`

// pollSQL reads pg_locks once, and looks up the sessions that have to do with a watched lock.
//
// The result has one row for each session and lock mode. A watched database without such a session has one row, in
// which the columns of the lock are NULL. Other databases have rows only if a session holds a watched lock there.
//
// [withoutFunctions] finds the calls of [optionalFunctions] by their exact text. If you change a call, change it there
// too.
const pollSQL sqlblock.Block = `
	$selectColumns
	FROM (
		SELECT count(*) AS locks, (pg_control_system()).system_identifier,
			-- Keep the rows that can belong to a watched lock or its barrier. Extensions use other values of objsubid.
			array_agg(l) FILTER (
				WHERE l.locktype = 'advisory' AND l.classid = ANY ('{$classids}') AND l.objid = ANY ('{$objids}')
						AND l.objsubid IN (1, 2)
					OR l.locktype = 'advisory' AND l.classid = ANY ('{$barrierClassids}') AND l.objid = 0
						AND l.objsubid = 1 AND l.mode = 'ShareLock'
					-- Only prepared transactions have locks without a pid. This one has the transaction's id.
					OR l.pid IS NULL AND l.locktype = 'transactionid'
			) AS watched,
			-- A session can have any number of term locks, so keep only the pid and the objid, as one number.
			-- These locks have the same classid as the barrier.
			array_agg(l.pid::int8 << 32 | l.objid::int8) FILTER (
				WHERE l.locktype = 'advisory' AND l.classid = ANY ('{$barrierClassids}') AND l.objid <> 0
					AND l.objsubid = 1 AND l.mode = 'ExclusiveLock' AND l.granted
			) AS terms
		FROM pg_locks AS l
	) AS server
	JOIN pg_database AS d ON $isWatchedDatabase
		OR EXISTS (SELECT FROM unnest(server.watched) AS l WHERE l.database = d.oid AND l.mode = 'ExclusiveLock')
	LEFT JOIN LATERAL unnest(server.watched) AS l ON l.database = d.oid
	LEFT JOIN LATERAL (
		SELECT term >> 32 AS pid, max(term & 4294967295) AS objid FROM unnest(server.terms) AS term GROUP BY 1
	) AS t ON t.pid = l.pid
	-- pg_stat_get_activity(NULL) returns all sessions, so turn a NULL pid into 0, which no backend has.
	LEFT JOIN LATERAL pg_stat_get_activity(coalesce(l.pid, 0)) AS a ON true
	-- The id of a prepared transaction leads to its name.
	LEFT JOIN LATERAL (
		SELECT p.gid, p.ownerid
		FROM unnest(server.watched) AS own JOIN pg_prepared_xact() AS p ON p.transaction = own.transactionid
		WHERE l.granted AND l.pid IS NULL AND own.virtualtransaction = l.virtualtransaction
	) AS p ON true`

// settings returns settingsSQL with the poll timeout, ready for a statement to follow.
func (c Config) settings() string {
	milliseconds := max(1, c.PollTimeout.Milliseconds()) // 0 disables the timeout

	return sqlblock.Render(settingsSQL, sqlblock.Values{"milliseconds": milliseconds}) + " "
}

// statement returns the SQL that reads pg_locks, without its settings and without the refused functions.
func (c Config) statement(refused []optional) string {
	var classids, objids, barrierClassids []string
	for _, lock := range c.Locks {
		classid, objid, _ := lock.Key.Columns()
		barrierClassid, _, _ := lock.Key.Barrier().Columns()

		classids = append(classids, fmt.Sprint(classid))
		objids = append(objids, fmt.Sprint(objid))
		barrierClassids = append(barrierClassids, fmt.Sprint(barrierClassid))
	}

	// The names of databases come last, because one could look like a call.
	return sqlblock.Render(withoutFunctions(pollSQL, refused), sqlblock.Values{
		"selectColumns":     withoutFunctions(selectColumns(new(row).columns()), refused),
		"classids":          strings.Join(classids, ","),
		"objids":            strings.Join(objids, ","),
		"barrierClassids":   strings.Join(barrierClassids, ","),
		"isWatchedDatabase": c.watchedDatabaseSQL(),
	})
}

// watchedDatabaseSQL returns the condition that d, a row of pg_database, is a watched database.
func (c Config) watchedDatabaseSQL() string {
	names := []string{"current_database()"}
	for _, lock := range c.Locks {
		if slices.Contains(lock.Databases, AllDatabases) {
			return "true"
		}

		for _, name := range lock.Databases {
			names = append(names, literal(name))
		}
	}

	return "d.datname IN (" + strings.Join(names, ", ") + ")"
}

// literal returns text as a string constant that means the same under all settings of the session.
func literal(text string) string {
	var quoted strings.Builder
	for _, b := range []byte(text) {
		if b < ' ' || b > '~' || b == '\'' || b == '\\' {
			fmt.Fprintf(&quoted, `\x%02x`, b)
		} else {
			quoted.WriteByte(b)
		}
	}
	return "E'" + quoted.String() + "'"
}
