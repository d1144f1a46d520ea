package jobtable

import (
	"fmt"
	"strconv"
	"strings"
)

// AttemptsBeside returns the name of the table of attempts that belongs to a table of due times.
func AttemptsBeside(dueTimes string) string {
	return strings.TrimSuffix(dueTimes, DueTimes) + Attempts
}

// Atomic joins statements of PL/pgSQL into one statement of SQL, so that no client can run only some of them. People
// paste it from a log, so it has no character that a log would escape, or that a shell would expand.
func Atomic(statements ...string) string {
	block := Literal("BEGIN " + strings.Join(statements, "; ") + "; END")
	if !strings.ContainsFunc(block, isFragile) {
		return "DO " + block
	}

	var escaped strings.Builder
	for _, r := range block {
		switch {
		case !isFragile(r) && r != '#':
			escaped.WriteRune(r)
		case r <= 0xFFFF:
			fmt.Fprintf(&escaped, "#%04X", r)
		default:
			fmt.Fprintf(&escaped, "#+%06X", r)
		}
	}
	return "DO U&" + escaped.String() + " UESCAPE '#'"
}

// ForLog returns SQL in a form that works as a log shows it. Only a quoted name makes that differ from the SQL itself.
func ForLog(sql string) string {
	if strings.ContainsFunc(sql, isFragile) {
		return Atomic(sql)
	}
	return sql
}

func isFragile(r rune) bool { return strings.ContainsRune(`"\$`, r) || !strconv.IsPrint(r) }

// Literal quotes a text for SQL.
func Literal(text string) string {
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}
