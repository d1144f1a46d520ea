package config

import (
	"errors"
	"fmt"
	"io"
	"strings"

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

// A large file is refused for its start if that has far more entries at the top level than any configuration has keys.
const (
	startBytes = 256 << 10
	maxEntries = 100
)

// parseYAML returns the documents that are not empty, but no more than two.
func parseYAML(text string) (documents []*yaml.Node, err error) {
	if len(text) > startBytes && countEntries(text[:startBytes]) > maxEntries {
		return nil, fmt.Errorf("the file has more than %d entries at its top level: is it the right file?", maxEntries)
	}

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

// countEntries counts the keys or elements at the top level of the start of a file, except for the keys that hold
// anchors. That is far cheaper than parsing all of a log. It returns 0 if the start is no YAML by itself.
func countEntries(start string) (count int) {
	var document yaml.Node
	lines := start[:strings.LastIndex(start, "\n")+1]
	if err := yaml.Unmarshal([]byte(lines), &document); err != nil || len(document.Content) == 0 {
		return 0
	}

	root := document.Content[0]
	for i, n := range root.Content {
		if root.Kind == yaml.SequenceNode || i%2 == 0 && !strings.HasPrefix(resolve(n).Value, "x-") {
			count++
		}
	}

	return count
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

// expansion is the size of a document with the values of its aliases.
type expansion struct{ values, keys, bytes int }

// add counts a node and all below it. It returns an error at the first limit.
func (e *expansion) add(n *yaml.Node, depth int) error {
	n = resolve(n)
	e.values++
	e.bytes += len(n.Value)
	if n.Kind == yaml.MappingNode {
		e.keys += len(n.Content) / 2
	}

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
