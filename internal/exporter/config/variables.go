package config

import (
	"regexp"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/input"
)

var (
	// variable matches a reference to an environment variable: ${NAME}.
	variable = regexp.MustCompile(`\$\{([A-Za-z_][A-Za-z0-9_]*)\}`)

	// otherVariable matches the forms of other programs, such as $(NAME), ${NAME:-x}, $NAME and %NAME%. The file has no
	// escape for a dollar sign, so it spares one within a word, as in Jobs$Sweeper.
	otherVariable = regexp.MustCompile(`\$[({]|(^|[^\pL\d$])\$+[A-Z_][A-Z0-9_]*\b|%[A-Z_][A-Z0-9_]{2,}%`)

	// possibleVariable matches what a shell would replace.
	possibleVariable = regexp.MustCompile(`\$([A-Za-z][A-Za-z0-9_]*)`)
)

// replaceVariables returns a value with its environment variables replaced. A secret often ends with a newline, which
// is not a part of it.
func (d *decoder) replaceVariables(n *yaml.Node, at string) string {
	return variable.ReplaceAllStringFunc(n.Value, func(reference string) string {
		name := variable.FindStringSubmatch(reference)[1]
		value, set := input.Verbatim(name)
		d.used = append(d.used, name)
		if !set {
			d.problem(n, "%s: the environment variable %s is not set", at, name)
		}

		d.inserted += len(value)
		if d.inserted > maxExpanded {
			d.problem(n, "%s: with its variables replaced, the file exceeds the limit of %d MiB", at, maxExpanded>>20)
			return ""
		}

		return value
	})
}

// refuseOtherVariables reports a variable in a form that would stay text. Any word after a dollar sign counts as one if
// the environment has it.
func (d *decoder) refuseOtherVariables(n *yaml.Node, at string) {
	rest := variable.ReplaceAllString(n.Value, "NAME")
	hasOther := otherVariable.MatchString(rest)
	for _, match := range possibleVariable.FindAllStringSubmatch(rest, -1) {
		_, isSet := input.Verbatim(match[1])
		hasOther = hasOther || isSet
	}

	if hasOther {
		d.problem(n, "%s: write a variable as ${NAME}, because no other form is replaced "+
			"(if you mean this text, put it into a variable)", at)
	}
}
