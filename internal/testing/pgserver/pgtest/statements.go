package pgtest

import (
	"strings"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

// LogStatements returns the server settings that [Statements] needs.
func LogStatements() map[string]string {
	return map[string]string{"log_statement": "all", "log_line_prefix": "%a|%e|"}
}

// Statements returns all SQL statements that the server has received since its last start, from sessions whose
// application_name has this prefix. The server needs the settings of [LogStatements].
func Statements(server *pgserver.Server, application string) (statements []string) {
	const nextLine = "\n\t" // a line break within a log message
	log := strings.ReplaceAll(server.Log(), nextLine, "\x00")
	for line := range strings.Lines(log) {
		// The server logs a statement after a label and a colon. Its complaints about a client have another SQLSTATE.
		name, message, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "|00000|LOG:  ")
		_, sql, isStatement := strings.Cut(message, ": ")
		if isStatement && strings.HasPrefix(name, application) {
			statements = append(statements, strings.ReplaceAll(sql, "\x00", "\n"))
		}
	}
	return statements
}
