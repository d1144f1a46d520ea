package alerts

import (
	"embed"
	"fmt"
	"regexp"
	"strings"
)

// The folder promql has the long expressions, and the parts that several rules share. The folder texts has the
// templates. A line that begins with ## is a comment for maintainers, which the generated rules lack.
//
//go:embed promql/*.promql texts/*.tmpl texts/parts/*.tmpl
var sourceFiles embed.FS

// The paths of the source files, with %s for a name.
const (
	promQLFile   = "promql/%s.promql"
	textFile     = "texts/%s.tmpl"
	textPartFile = "texts/parts/%s.tmpl"
)

var (
	inclusion     = regexp.MustCompile(`\$\{(\w+)(?:\[([^]]*)\])?\}`)
	sourceComment = regexp.MustCompile(`(?m)^ *##.*\n`)
)

// include replaces each ${NAME} by the file of that name and path, indented like the line in which it stands. In that
// file, $range is the R of ${NAME[R]}. It also removes the tabs that indent the Go code.
func include(path, text string) string {
	var whole strings.Builder
	for line := range strings.Lines(strings.ReplaceAll(text, "\t", "")) {
		margin := line[:len(line)-len(strings.TrimLeft(line, " "))]

		whole.WriteString(inclusion.ReplaceAllStringFunc(line, func(match string) string {
			found := inclusion.FindStringSubmatch(match)
			part := include(path, strings.ReplaceAll(sourceFile(path, found[1]), "$range", found[2]))

			return strings.ReplaceAll(part, "\n", "\n"+margin)
		}))
	}

	return whole.String()
}

func sourceFile(path, name string) string {
	content, err := sourceFiles.ReadFile(fmt.Sprintf(path, name))
	if err != nil {
		panic("alerts: " + err.Error())
	}

	text := strings.ReplaceAll(string(content), "\r\n", "\n") // as Git checks it out on Windows

	return strings.TrimSpace(sourceComment.ReplaceAllString(text, ""))
}
