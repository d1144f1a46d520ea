package shell_test

import (
	"regexp"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/shell"
)

func TestQuoteMakesOneWord(t *testing.T) {
	for text, want := range map[string]string{
		"billing/1":      "billing/1",
		"":               "''",
		"it's $due":      `'it'\''s $due'`,
		"a\n'; reboot '": `$'a\n\047; reboot \047'`,
	} {
		if got := shell.Quote(text); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

// A shell without $'…' ends such a word at the next quote, whatever comes before it.
func TestQuoteOfAControlCharacterHasNoInnerQuote(t *testing.T) {
	for _, text := range []string{"\t'", "\x1b\\'; id #", "'\n'\n'"} {
		if got := shell.Quote(text); !regexp.MustCompile(`^\$'[^']*'$`).MatchString(got) {
			t.Errorf("%q becomes %s", text, got)
		}
	}
}
