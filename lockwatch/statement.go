package lockwatch

import (
	"fmt"
	"slices"
	"strings"
)

// settingsSQL begins every statement. Its settings end with the transaction. The last three give the result the same
// text format on every server, with names as the bytes that the server stores.
const settingsSQL = `SET LOCAL statement_timeout = %d; SET TRANSACTION READ ONLY;
SET LOCAL DateStyle = ISO; SET LOCAL TimeZone = UTC; SET LOCAL client_encoding = SQL_ASCII;
`

// pollSQL reads pg_locks once. It counts all rows, and keeps those that can belong to a watched lock or its barrier.
// Then it looks up the sessions of the kept rows. Of the locks of terms, it keeps only the pid and the objid, as one
// number: a session can have any number of them.
//
// The result has one row for each session and lock mode. A watched database without such a session has one row, in
// which the columns of the lock are NULL. Other databases have rows only if a session holds a watched lock there.
// coalesce turns a NULL pid into 0, which no backend has, because pg_stat_get_activity(NULL) returns all sessions.
//
// Only prepared transactions have locks without a pid. One of these locks has the transaction's id, which leads to its
// name.
const pollSQL = `
FROM (
	SELECT count(*) AS locks, (pg_control_system()).system_identifier,
		array_agg(l) FILTER (
			WHERE l.locktype = 'advisory' AND l.classid = ANY ('{%s}') AND l.objid = ANY ('{%s}')
				OR l.locktype = 'advisory' AND l.classid = ANY ('{%[3]s}') AND l.objid = 0 AND l.mode = 'ShareLock'
				OR l.pid IS NULL AND l.locktype = 'transactionid'
		) AS watched,
		array_agg(l.pid::int8 << 32 | l.objid::int8) FILTER (
			WHERE l.locktype = 'advisory' AND l.classid = ANY ('{%[3]s}') AND l.objid <> 0 AND l.objsubid = 1
				AND l.mode = 'ExclusiveLock' AND l.granted
		) AS terms
	FROM pg_locks AS l
) AS server
	JOIN pg_database AS d ON %s
		OR EXISTS (SELECT FROM unnest(server.watched) AS l WHERE l.database = d.oid AND l.mode = 'ExclusiveLock')
	LEFT JOIN LATERAL unnest(server.watched) AS l ON l.database = d.oid
	LEFT JOIN LATERAL (
		SELECT term >> 32 AS pid, max(term & 4294967295) AS objid FROM unnest(server.terms) AS term GROUP BY 1
	) AS t ON t.pid = l.pid
	LEFT JOIN LATERAL pg_stat_get_activity(coalesce(l.pid, 0)) AS a ON true
	LEFT JOIN LATERAL (
		SELECT p.gid, p.ownerid
		FROM unnest(server.watched) AS own JOIN pg_prepared_xact() AS p ON p.transaction = own.transactionid
		WHERE l.granted AND l.pid IS NULL AND own.virtualtransaction = l.virtualtransaction
	) AS p ON true`

// settings returns settingsSQL with the poll timeout.
func (c Config) settings() string {
	return fmt.Sprintf(settingsSQL, max(1, c.PollTimeout.Milliseconds())) // 0 disables the timeout
}

// statement returns the SQL that reads pg_locks, without its settings.
func (c Config) statement() string {
	var classids, objids, terms []string
	databases := "d.datname IN (current_database()"
	for _, lock := range c.Locks {
		classid, objid, _ := lock.Key.Columns()
		classids, objids = append(classids, fmt.Sprint(classid)), append(objids, fmt.Sprint(objid))
		term, _, _ := lock.Key.Barrier().Columns() // the locks of its terms have the same classid
		terms = append(terms, fmt.Sprint(term))
		for _, name := range lock.Databases {
			databases += ", " + literal(name)
		}
	}
	databases += ")"
	if slices.ContainsFunc(c.Locks, func(lock Lock) bool { return slices.Contains(lock.Databases, AllDatabases) }) {
		databases = "true"
	}
	return selectColumns(new(row).columns()) + fmt.Sprintf(pollSQL, strings.Join(classids, ","),
		strings.Join(objids, ","), strings.Join(terms, ","), databases)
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
