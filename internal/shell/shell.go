// Package shell writes commands that people paste into a shell.
package shell

import (
	"regexp"
	"strconv"
	"strings"
)

var plainWord = regexp.MustCompile(`^[\w./:=-]+$`)

// Quote returns the text as one word of a command. The result has no line break, so it also fits into a comment.
func Quote(text string) string {
	switch {
	case plainWord.MatchString(text):
		return text
	case !strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }):
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}

	// A shell without $'…', such as dash, would take \' for the end of the word, and run the rest.
	quoted := strconv.Quote(text)
	return "$'" + strings.ReplaceAll(quoted[1:len(quoted)-1], "'", `\047`) + "'"
}
