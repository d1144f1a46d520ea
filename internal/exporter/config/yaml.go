package config

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"
)

// The limits of a YAML document in which each alias is replaced by its value.
const (
	maxDepth    = 100
	maxValues   = 2_000_000
	maxExpanded = 64 << 20 // bytes
)

// The library needs 200 bytes for each value before they can be counted. Each separator adds at most two values.
const (
	separators    = ",:-?[{"
	maxSeparators = maxValues / 2
)

// parseYAML returns the documents that are not empty, but no more than two.
func parseYAML(text string) (documents []*yaml.Node, err error) {
	count := 0
	for _, separator := range separators {
		count += strings.Count(text, string(separator))
	}
	if count > maxSeparators {
		return nil, fmt.Errorf("the file exceeds the limit of %d separators, such as commas and colons", maxSeparators)
	}

	for stream := yaml.NewDecoder(strings.NewReader(text)); len(documents) < 2; {
		var document yaml.Node
		if err := stream.Decode(&document); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return documents, explainYAMLError(err, text)
		}

		if err := new(expansion).add(&document, 0); err != nil {
			return documents, err
		}
		if !isNull(document.Content[0]) {
			documents = append(documents, &document)
		}
	}

	return documents, nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

// expansion is the size of a document with the values of its aliases.
type expansion struct{ values, bytes int }

// add counts a node and all below it. It returns an error at the first limit.
func (e *expansion) add(n *yaml.Node, depth int) error {
	n = resolve(n)
	e.values++
	e.bytes += len(n.Value)

	switch {
	case depth > maxDepth:
		return fmt.Errorf("line %d: nested deeper than the limit of %d levels, or an alias contains itself", n.Line, maxDepth)
	case e.values > maxValues, e.bytes > maxExpanded:
		return fmt.Errorf("with its aliases expanded, the file exceeds the limit of %d values or %d MiB",
			maxValues, maxExpanded>>20)
	}

	for _, child := range n.Content {
		if err := e.add(child, depth+1); err != nil {
			return err
		}
	}

	return nil
}

// explainYAMLError names the cause of a syntax error without quoting the text.
func explainYAMLError(err error, text string) error {
	var near, number int
	_, _ = fmt.Sscanf(err.Error(), "yaml: line %d:", &near) // the mistake is in this line or after it

	for line := range strings.Lines(text) {
		number++
		rest := strings.TrimLeft(line, " -")
		switch {
		case !utf8.ValidString(line):
			return fmt.Errorf("line %d: invalid YAML: save the file as UTF-8", number)
		case strings.HasPrefix(line, "```"):
			return fmt.Errorf("line %d: invalid YAML: remove the ``` of Markdown", number)
		case strings.HasPrefix(rest, "\u00a0"), strings.Contains(rest, ":\u00a0"):
			return fmt.Errorf("line %d: invalid YAML: replace the no-break space with a space", number)
		case number < near:
		case strings.HasPrefix(rest, "\t") && tabError.MatchString(err.Error()):
			return fmt.Errorf("line %d: invalid YAML: the line is indented with a tab: use spaces", number)
		}
	}

	for _, cause := range []struct{ phrases, text string }{
		{"exceeded max depth", fmt.Sprintf("nested deeper than the limit of %d levels", maxDepth)},
		{"unknown anchor|alphabetic or numeric", "an alias has no anchor: quote a value that starts with * or &"},
		{"escape|hexdecimal", `put a value with a \ in single quotes`},
		{"unexpected end of stream", "a closing quote is missing"},
		{"expected ','|node content", "a bracket is not closed, or a value in brackets needs quotes, as ${NAME} does"},
		{"cannot start any token", "quote a value that starts with a special character"},
		{"control characters", "the file contains a control character"},
		{"expected ':'", "want a colon and a space after the key"},
		{"not allowed in this context|expected key|expected '-'", "check the indentation, and quote values with colons"},
	} {
		if regexp.MustCompile(cause.phrases).MatchString(err.Error()) {
			return fmt.Errorf("%w: %s", RedactYAMLError(err), cause.text)
		}
	}

	return RedactYAMLError(err)
}

// tabError matches the errors that a tab can cause.
var tabError = regexp.MustCompile("tab character|cannot start any token")

// yamlError matches the start of errors from the YAML library, up to the line number.
var yamlError = regexp.MustCompile(`yaml: (?:unmarshal errors:\s+)?(line \d+)?`)

// RedactYAMLError removes everything but the line number from a YAML error, because the rest can contain a secret. It
// returns other errors unchanged.
func RedactYAMLError(err error) error {
	switch match := yamlError.FindStringSubmatch(err.Error()); {
	case match == nil:
		return err
	case match[1] == "":
		return errors.New("invalid YAML")
	default:
		return errors.New(match[1] + ": invalid YAML")
	}
}
