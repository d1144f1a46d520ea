package connstring

import (
	"regexp"
	"strings"
)

// This file recognises what other programs write. It only explains and warns, so a wrong guess refuses nothing.

var (
	// protected matches a quoted value and an escaped character, which can be a part of a password.
	protected = regexp.MustCompile(`(?s)=\s*'(?:[^'\\]|\\.)*'?|\\.`)
	// semicolons matches a list of .NET or ODBC: its first value ends with a semicolon, and a usual key follows one.
	semicolons = regexp.MustCompile(`(?is)^[\w ]+=[^;\s]*(\s+[^;=\s]+)*\s*;(.*;)?\s*` +
		`(host|server(name)?|data source|port|database|dbname|user ?(id|name)?|uid|password|pwd)\s*=`)
	// comment matches the start of a comment, which some readers of env files leave in a value.
	comment = regexp.MustCompile(`[^=\s]\s+#`)
	// plusForSpace matches a + between the words of options, as in -c+work_mem=1MB.
	plusForSpace = regexp.MustCompile(`(^|\s)-c\+|\+-[-c]`)
)

const listWithSemicolons = "it is a list with semicolons, as .NET and ODBC write it: " +
	"want postgres://USER:PASSWORD@HOST:PORT/DATABASE"

// nameOtherForm returns the cause for which a connection string was refused, if that is another program's form.
// Otherwise, it returns nil.
func nameOtherForm(dsn string) error {
	switch {
	case hasSemicolons(dsn):
		return malformed(listWithSemicolons)
	case hasComment(dsn):
		return malformed("remove the comment, or quote a value that has a # (in a URL, percent-encode it)")
	default:
		return nil
	}
}

// warnOfOtherForm warns of another program's form in a connection string that was accepted. The string may still
// connect, for example through a pooler that ignores options.
func (p *parsed) warnOfOtherForm(dsn string) {
	if len(p.written) == 1 && hasSemicolons(dsn) {
		p.warn("the connection string is read as one value, because %s", listWithSemicolons)
	}
	if plusForSpace.MatchString(p.config.RuntimeParams["options"]) {
		p.warn("the server reads a + in options as a plus, and can refuse the login: write %%20 in a URL, or else a space")
	}
}

func hasSemicolons(dsn string) bool { return semicolons.MatchString(withoutProtected(dsn)) }

func hasComment(dsn string) bool {
	if !isURL(dsn) {
		return comment.MatchString(withoutProtected(dsn))
	}

	at := comment.FindStringIndex(dsn)
	if at == nil {
		return false
	}
	_, before, _ := strings.Cut(dsn[:at[1]], "://")
	isInLogin := !strings.ContainsAny(before, "@/") && strings.Contains(dsn[at[1]:], "@")

	return !isInLogin
}

func withoutProtected(dsn string) string {
	return protected.ReplaceAllStringFunc(dsn, func(text string) string { return text[:1] + "_" })
}
