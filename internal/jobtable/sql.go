package jobtable

import "strings"

// AttemptsBeside returns the name of the table of attempts that belongs to a table of due times.
func AttemptsBeside(dueTimes string) string {
	return strings.TrimSuffix(dueTimes, DueTimes) + Attempts
}

// Atomic joins statements of PL/pgSQL into one statement of SQL, so that no client can run only some of them. It uses
// no dollar quotes, which a shell would expand.
func Atomic(statements ...string) string {
	return "DO " + Literal("BEGIN "+strings.Join(statements, "; ")+"; END")
}

// Literal quotes a text for SQL.
func Literal(text string) string {
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}
