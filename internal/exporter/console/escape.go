// Package console prints locks and terms, as text for people or as JSON for programs. An attacker can choose names in a
// database. The package escapes them, so that they cannot control the terminal or fake a line.
//
// # The list of advisory locks
//
// WATCHED says whether the configuration has this key in this database. Settings follow for up to ten exclusive,
// unwatched keys of the kind "other". They include the databases in which the key is already watched, or name only the
// database to add. A database name with special characters appears there as YOUR-DATABASE.
//
// # The table of terms
//
// With gaps, the table also has a term outside the period if one of its gaps falls within it, and the limit still
// counts terms. It omits gaps that have zero length or fall outside the period. A lock without a term has no row.
//
// A gap that has not ended is "ongoing". If the last record of a lock is more than two minutes old, the time since then
// is "unknown". So an exporter that has just lost its server still shows the last term as ongoing. A file can lack the
// last minute, and the end of its current term is "unknown".
package console

import (
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Printf is [fmt.Fprintf] with escaped arguments. Without that, a database user could have a name that clears the
// screen or looks like another line. Use only the verbs %s and %v.
func Printf(w io.Writer, format string, args ...any) {
	for i, arg := range args {
		args[i] = escapeLine(fmt.Sprint(arg))
	}
	fmt.Fprintf(w, format, args...)
}

// escapeLine escapes characters that are not printable, including line breaks.
func escapeLine(s string) string {
	if strings.ContainsAny(s, "\n\r\t") { // a Replacer takes 6 KiB, which is too much for each cell of a long table
		s = strings.NewReplacer("\n", `\n`, "\r", `\r`, "\t", `\t`).Replace(s)
	}
	return escape(s)
}

// Writer escapes characters that are not printable. Use it for JSON, whose encoder leaves some control characters as
// they are. The meaning of the JSON stays the same. Each Write must contain whole characters, as in [json.Encoder] and
// slog.
type Writer struct{ io.Writer }

// Write implements [io.Writer].
func (w Writer) Write(text []byte) (int, error) {
	if _, err := io.WriteString(w.Writer, escape(string(text))); err != nil {
		return 0, err
	}
	return len(text), nil
}

// escape replaces control characters and invisible characters by \uXXXX, as in JSON, and invalid UTF-8 by \xXX. It
// keeps line breaks.
func escape(s string) string {
	var out strings.Builder
	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&out, `\x%02x`, s[0])
		case r == '\n' || unicode.IsGraphic(r) && !unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r):
			out.WriteRune(r)
		default:
			for _, unit := range utf16.AppendRune(nil, r) {
				fmt.Fprintf(&out, `\u%04x`, unit)
			}
		}
		s = s[size:]
	}

	return out.String()
}
