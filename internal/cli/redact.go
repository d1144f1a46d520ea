package cli

import (
	"cmp"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// Redactor is a program's standard error. It hides the passwords and tokens of the command line and the environment,
// which any error can quote if the user puts a URL or a connection string in the wrong place. Goroutines may share it
// once [Execute] has started the command.
type Redactor struct {
	out      io.Writer
	replacer *strings.Replacer
}

// NewRedactor returns a Redactor that writes to out. [Execute] tells it the secrets.
func NewRedactor(out io.Writer) *Redactor {
	return &Redactor{out: out, replacer: strings.NewReplacer()}
}

// Write implements [io.Writer]. Each call must contain whole lines.
func (r *Redactor) Write(text []byte) (int, error) {
	if _, err := io.WriteString(r.out, r.replacer.Replace(string(text))); err != nil {
		return 0, err
	}

	return len(text), nil
}

// learn finds the secrets in the arguments and in the environment.
func (r *Redactor) learn(args []string) {
	values := slices.Clone(args)
	for _, entry := range os.Environ() {
		_, value, _ := strings.Cut(entry, "=")
		values = append(values, value)
	}

	masks := findSecrets(values)
	longestFirst := func(a, b string) int { return cmp.Compare(len(b), len(a)) } // one can be the start of another

	var pairs []string
	for _, secret := range slices.SortedFunc(maps.Keys(masks), longestFirst) {
		pairs = append(pairs, secret, masks[secret])
	}
	r.replacer = strings.NewReplacer(pairs...)
}

// findSecrets returns the texts to hide, each with its replacement. A secret extends to the end of its value, because
// an unescaped password can contain any delimiter.
func findSecrets(values []string) map[string]string {
	masks := make(map[string]string)

	// The second group is the secret. The first one stays, and keeps a short secret from matching ordinary words.
	for _, pattern := range []*regexp.Regexp{
		regexp.MustCompile(`:/(/)(.+@\PC*)`),     // the login of a URL
		regexp.MustCompile(`:/(/)([^/]+@[^/]*)`), // the same as a directory, if the URL is taken for a path
		regexp.MustCompile(`:()([^/].*@\PC+)`),   // user:password@host
		regexp.MustCompile(`(\?[\w.-]+=)(\PC+)`), // the parameters of a URL
		regexp.MustCompile(`(?i)((?:password|pwd|token|secret) *=|bearer )(\PC+)`),
	} {
		for _, value := range values {
			for _, match := range pattern.FindAllStringSubmatch(input.Clean(value), -1) {
				text := match[1] + match[2]
				quoted := strconv.Quote(text) // as %q and the log print it

				masks[text] = match[1] + "xxxxx"
				masks[quoted[1:len(quoted)-1]] = masks[text]
			}
		}
	}

	return masks
}
