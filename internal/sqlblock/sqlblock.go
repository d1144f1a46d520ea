// Package sqlblock turns SQL that is written for people into SQL for the simple query protocol, which has no
// parameters.
package sqlblock

import (
	"fmt"
	"os"
	"strings"
)

// Block is SQL on several lines, with placeholders such as $key. A comment takes a whole line, and a string literal
// stays on one.
//
// Write blocks as constants. Never convert a string to a Block: a user's text in it could look like a placeholder.
type Block string

// Values has the value of each placeholder.
type Values map[string]any

// Render returns the block on one line, without comments, and with the values in place. It prints each value as it is:
// it does not quote it, and does not search it for placeholders. It panics if a value is missing.
//
// The single line matters. pg_stat_activity keeps only the first kilobyte of a statement, and the exporter looks for
// words there. Package leadertest matches the text too, and so may the tests of its users.
func Render(block Block, values Values) string {
	return os.Expand(fold(block), func(name string) string {
		value, ok := values[name]
		if !ok {
			panic("sqlblock: no value for $" + name)
		}
		return fmt.Sprint(value)
	})
}

// fold drops the comments and joins the other lines with a space, except on the inner side of a parenthesis.
func fold(block Block) string {
	var sql strings.Builder
	for line := range strings.Lines(string(block)) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "--") {
			continue
		}

		if sql.Len() > 0 && !strings.HasSuffix(sql.String(), "(") && !strings.HasPrefix(line, ")") {
			sql.WriteByte(' ')
		}
		sql.WriteString(line)
	}
	return sql.String()
}
