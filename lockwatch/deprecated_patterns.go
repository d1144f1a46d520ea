package lockwatch

import (
	"path"
	"strings"
)

// matchesAsPath reports whether the name, or what is before a "/" in it, matches a pattern such as api-? or api-[0-9].
//
// Deprecated: Only patterns of the first release need it. Write * instead.
func matchesAsPath(name, pattern string) bool {
	if !strings.ContainsAny(pattern, `?[\`) {
		return false
	}

	match := func(pattern, text string) bool {
		matched, _ := path.Match(pattern, text) // a malformed pattern only stands for itself
		return matched
	}
	for end, char := range name + "/" {
		if char == '/' && match(pattern, name[:end]) {
			return true
		}
	}

	if application, _, _ := strings.Cut(name, "/"); len(name) >= maxApplicationName { // its end may be cut off
		for end := range pattern {
			if match(pattern[:end], application) {
				return true
			}
		}
	}

	return false
}
