package input

import (
	"os"
	"strings"
	"unicode"
)

// Variable returns the [Clean] value of an environment variable.
func Variable(name string) string { return Clean(os.Getenv(name)) }

// Verbatim returns an environment variable in which quotes and spaces can have a meaning, such as a password. It
// removes only what comes from a file: a byte order mark, and newlines at the end.
func Verbatim(name string) (value string, isSet bool) {
	value, isSet = os.LookupEnv(name)
	return strings.TrimRight(strings.TrimPrefix(value, markUTF8), "\r\n"), isSet
}

// CleanVariables replaces the values of variables that a library reads by their [Clean] ones.
func CleanVariables(names ...string) {
	for _, name := range names {
		if value := Variable(name); value != os.Getenv(name) {
			_ = os.Setenv(name, value) // a part of a valid value is valid
		}
	}
}

// Clean removes white space, invisible characters and one pair of quotes around a value. Docker passes on the quotes of
// an env file, and word processors curl them.
func Clean(value string) string {
	value = trim(value)
	for _, quotes := range [][2]string{{`"`, `"`}, {"'", "'"}, {"“", "”"}, {"‘", "’"}} {
		inner, opens := strings.CutPrefix(value, quotes[0])
		inner, closes := strings.CutSuffix(inner, quotes[1])
		if opens && closes && !strings.Contains(inner, quotes[1]) {
			return trim(inner)
		}
	}
	return value
}

func trim(value string) string {
	return strings.TrimFunc(value, func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' || r == '\u200b' })
}
