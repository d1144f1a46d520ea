package alerts

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var queriesBlock = regexp.MustCompile(`(?s)\n+(\$beginQueries\n.*?)\n\$endQueries`)

// texts reads the alert's templates from its file. texts/README.md describes the format.
func (a alert) texts(p Params) (summary, description string) {
	summary, description, _ = strings.Cut(include(textPartFile, sourceFile(textFile, a.name)), "\n\n")

	queries := "$1"
	if p.Format == FormatGrafana { // its templates cannot run queries
		queries = ""
	}

	return unwrap(summary), unwrap(queriesBlock.ReplaceAllString(description, queries))
}

// unwrap joins the lines of prose, and drops empty lines.
func unwrap(text string) string {
	var joined strings.Builder
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case strings.TrimSpace(line) == "":
			continue
		case strings.HasPrefix(line, " "), strings.HasPrefix(line, "{{-"):
			joined.WriteString("\n" + line)
		default:
			joined.WriteString(" " + line)
		}
	}

	return strings.TrimSpace(joined.String())
}

// anyDatabase stands for the label datname of an alert that may lack it. Without the label, all databases match.
const anyDatabase = "datname?"

var matcherVariable = regexp.MustCompile(`\$of[A-Z]\w+`)

// matcherVariables returns the lines of a template that set those variables with matchers which the text uses.
func matcherVariables(p Params, text string) string {
	lock := fmt.Sprintf("lock=%q", p.Lock)
	election := p.electionLabels()
	commands := map[string]string{
		"$ofDeployment":  matchers(p, "", p.GroupBy),
		"$ofTarget":      matchers(p, "", p.GroupBy, "target"),
		"$ofLoop":        matchers(p, "", p.GroupBy, "loop"),
		"$ofElection":    matchers(p, "", election),
		"$ofLock":        matchers(p, lock, election, anyDatabase),
		"$ofTargetLock":  matchers(p, lock, election, "target", "datname"),
		"$ofClusterLock": matchers(p, lock, election, "target", "datname", "system_identifier"),
	}

	used := matcherVariable.FindAllString(text, -1)
	slices.Sort(used)

	var lines strings.Builder
	for _, name := range slices.Compact(used) {
		if command, isKnown := commands[name]; isKnown {
			fmt.Fprintf(&lines, "\n{{- %s := %s }}", name, command)
		}
	}

	return lines.String()
}

// matchers returns the command of a template that prints the fixed matcher, the Params.Selector, and a matcher with
// the alert's value of each label, all in braces.
func matchers(p Params, fixed string, labels []string, more ...string) string {
	var all []string
	for _, matcher := range []string{fixed, p.Selector} {
		if matcher != "" {
			all = append(all, strings.NewReplacer("%", "%%", "`", `\x60`).Replace(matcher))
		}
	}

	var optional, values string
	for _, label := range slices.Concat(labels, more) {
		value := "$labels." + label
		if label == anyDatabase {
			optional = "%s"
			value = `(and $labels.datname (printf ",datname=%q" $labels.datname))`
		} else {
			all = append(all, label+"=%q")
		}
		values += " (or " + value + ` "")` // in old versions of vmalert, a missing label is nil
	}

	return "printf `{" + strings.Join(all, ",") + optional + "}`" + values
}
