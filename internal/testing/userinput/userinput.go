// Package userinput makes texts and files as users write and save them.
package userinput

import (
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"
)

// Pick returns one of the choices.
func Pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// Text returns a short text with characters that need quotes in a URL or in YAML.
func Text(random *rand.Rand) string {
	text := []rune("x")
	for range random.IntN(12) {
		text = append(text, Pick(random, []rune(`ab7ü😀 &#/@'%=?:;,\+"[]{}*`)...))
	}
	return string(text)
}

// Saved returns a text as one of several editors would save it.
func Saved(random *rand.Rand, text string) string {
	text = strings.ReplaceAll(text+Pick(random, "", "\n"), "\n", Pick(random, "\n", "\r\n"))
	order := Pick[binary.ByteOrder](random, binary.LittleEndian, binary.BigEndian)
	wide, _ := binary.Append(nil, order, utf16.Encode([]rune("\ufeff"+text)))
	return Pick(random, text, "\ufeff"+text, string(wide))
}

// File creates a file and returns its path.
func File(tb testing.TB, content string) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "exporter.yml")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		tb.Fatal(err)
	}
	return path
}

// OpenError returns Go's text for the attempt to open a file that does not exist.
func OpenError(path string) string {
	_, err := os.ReadFile(path)
	return err.Error()
}
