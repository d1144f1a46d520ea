package lockwatch

import (
	"slices"
	"strings"
)

// maxApplicationName is how many bytes of an application_name PostgreSQL keeps.
const maxApplicationName = 63

// isExpected reports whether an application_name matches one of the patterns. Package leader adds a "/" and the name of
// the replica to an application_name. So a pattern also matches if it matches what is before a "/".
func isExpected(name string, patterns []string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		return matches(name, pattern) || matches(name, pattern+"/*") ||
			len(name) >= maxApplicationName && couldMatch(name, pattern)
	})
}

// matches reports whether text matches the pattern. A * stands for any characters, everything else for itself.
func matches(text, pattern string) bool {
	first, rest, hasStar := strings.Cut(pattern, "*")
	text, found := strings.CutPrefix(text, first)
	if !found || !hasStar {
		return found && text == ""
	}

	parts := strings.Split(rest, "*")
	last := len(parts) - 1
	for _, part := range parts[:last] {
		_, text, found = strings.Cut(text, part)
		if !found {
			return false
		}
	}

	return strings.HasSuffix(text, parts[last])
}

// couldMatch reports whether an application_name could match the pattern if nothing had been cut off. PostgreSQL cuts
// off the end, and package leader what is before the "/".
func couldMatch(name, pattern string) bool {
	first, _, hasStar := strings.Cut(pattern, "*")
	application, _, _ := strings.Cut(name, "/")
	return strings.HasPrefix(first, application) || hasStar && strings.HasPrefix(name, first)
}
