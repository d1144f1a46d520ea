package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"
)

// explainYAMLError names the cause of a syntax error without quoting the text.
func explainYAMLError(err error, text string) error {
	var near, number int
	_, _ = fmt.Sscanf(err.Error(), "yaml: line %d:", &near) // the mistake is in this line or after it

	// The library refuses these although they are valid YAML.
	if before, _, found := strings.Cut(text, `\/`); found && strings.Contains(err.Error(), "unknown escape") {
		if line := strings.Count(before, "\n") + 1; line == max(near, 1) {
			return fmt.Errorf(`line %d: write / instead of \/`, line)
		}
	}
	for _, cause := range []struct{ phrase, text string }{
		{"exceeded max depth", fmt.Sprintf("nested deeper than the limit of %d levels", maxDepth)},
		{"incompatible YAML document", "only YAML 1.1 can be declared: remove the line with %YAML"},
		{"invalid Unicode character escape", `write the character itself, or as one \U escape instead of two with \u`},
	} {
		if strings.Contains(err.Error(), cause.phrase) {
			return fmt.Errorf("line %d: %s", max(near, 1), cause.text)
		}
	}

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
		case !strings.HasPrefix(rest, "\t") || !tabError.MatchString(err.Error()):
		case blankLine.MatchString(line): // valid YAML
			return fmt.Errorf("line %d: remove the tab at the start of the line", number)
		default:
			return fmt.Errorf("line %d: invalid YAML: the line is indented with a tab: use spaces", number)
		}
	}

	for _, cause := range []struct{ phrases, text string }{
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

var (
	// tabError matches the errors that a tab can cause.
	tabError = regexp.MustCompile("tab character|cannot start any token")
	// blankLine matches a line that has at most a comment.
	blankLine = regexp.MustCompile(`^\s*(#|$)`)
	// yamlError matches an error of a YAML library, with its line and its first cause. A name such as web.yaml is none.
	yamlError = regexp.MustCompile(`(?:^|[^\w./-])yaml: (?:unmarshal errors:\s+)?(line \d+: )?(.*)`)
)

// RedactYAMLError replaces a YAML error by its line and its kind, because the rest can contain a secret. It returns
// other errors unchanged.
func RedactYAMLError(err error) error {
	match := yamlError.FindStringSubmatch(err.Error())
	if match == nil {
		return err
	}
	line, cause := match[1], match[2]

	// The syntax is right in all of these.
	for _, kind := range []struct{ pattern, text string }{
		{`already (set in (map|type \S+)|defined at line \d+)$`, "a key is set twice"},
		{`^field .* type web\.Config$`, "unknown key, or wrong indentation: " +
			"want a key such as tls_server_config or basic_auth_users"},
		{`^field `, "unknown key, or wrong indentation"},
		{`^cannot unmarshal .* into \[\]\S+$`, "a value of the wrong type: want a list"},
		{`^cannot unmarshal .* into bool$`, "a value of the wrong type: want true or false"},
		{`^cannot unmarshal .* into int$`, "a value of the wrong type: want a whole number"},
		{`^cannot unmarshal .* into time\.Duration$`, "a value of the wrong type: want a duration such as 1s"},
		{`^cannot unmarshal !!(map|seq) into (string|secret\.\w+)$`, "a value of the wrong type: want a single value, " +
			"in quotes if it starts with a bracket"},
		{`^cannot unmarshal|^invalid map key`, "a value of the wrong type, or wrong indentation"},
		{`^map merge`, "<< needs a mapping, or a list of mappings"},
		{`^cannot decode|^!!binary`, "a value does not fit its tag: remove the word that starts with !!"},
		{`^document contains excessive aliasing`, "the file has too many aliases"},
	} {
		if regexp.MustCompile(kind.pattern).MatchString(cause) {
			return errors.New(line + kind.text)
		}
	}

	return errors.New(line + "invalid YAML")
}

// lineOfUndecodable returns the line of the first merge or tag that cannot be decoded, or 0. The libraries name no line
// for these.
func lineOfUndecodable(n *yaml.Node) int {
	var value any
	if n.Kind == yaml.ScalarNode && n.Style&yaml.TaggedStyle != 0 && n.Decode(&value) != nil {
		return n.Line
	}

	for i, child := range n.Content {
		isMerged := n.Kind == yaml.MappingNode && i%2 == 1 && n.Content[i-1].Tag == "!!merge"
		if isMerged && !isMergeable(child) {
			return child.Line
		}
		if line := lineOfUndecodable(child); line != 0 {
			return line
		}
	}

	return 0
}

func isMergeable(n *yaml.Node) bool {
	isOther := func(n *yaml.Node) bool { return resolve(n).Kind != yaml.MappingNode }

	return !isOther(n) || n.Kind == yaml.SequenceNode && !slices.ContainsFunc(n.Content, isOther)
}
