package config

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"gopkg.in/yaml.v3"
)

// eachKey calls f for each key of a mapping, including those that it merges with <<. Its own keys override merged ones,
// and an earlier merged mapping overrides a later one.
func (d *decoder) eachKey(n *yaml.Node, at string, f func(key, value *yaml.Node, at string)) {
	owners := make(map[string]int) // for each key, the number of the first mapping that has it
	mappings := 0

	var visit func(n *yaml.Node)
	visit = func(n *yaml.Node) {
		n = resolve(n)
		if n.Kind != yaml.MappingNode && !isNull(n) {
			d.problem(n, "%s: want a mapping", orFile(at))
			return
		}

		d.refuseTag(n, orFile(at))

		mappings++
		var merged []*yaml.Node
		for i := 0; i+1 < len(n.Content); i += 2 {
			key := resolve(n.Content[i])
			value := resolve(n.Content[i+1])
			keyPath := strings.TrimPrefix(at+"."+shownKey(n, key, value), ".")
			d.refuseTag(key, keyPath)

			switch {
			case key.Tag == "!!merge" && merged != nil: // libraries disagree on which one wins
				d.problem(key, "%s is set twice: write <<: [*first, *second]", keyPath)
			case key.Tag == "!!merge" && value.Kind == yaml.SequenceNode:
				merged = value.Content
			case key.Tag == "!!merge":
				merged = []*yaml.Node{value}
			case owners[key.Value] == mappings:
				d.problem(key, "%s is set twice", keyPath)
			case owners[key.Value] == 0:
				owners[key.Value] = mappings
				f(key, value, keyPath)
			}
		}

		for _, other := range merged {
			visit(other)
		}
	}

	visit(n)
}

// plainKey has no limit for the length, because that would compile its large class of letters once for each position.
var plainKey = regexp.MustCompile(`^[\pL\d_./< -]+$`)

// shownKey returns a key for errors. A comma or a missing space can turn a part of a connection string into a key.
func shownKey(mapping, key, value *yaml.Node) string {
	switch {
	case strings.Contains(key.Value, "\u00a0"):
		return "(key with a no-break space)"
	case mapping.Style&yaml.FlowStyle != 0 && isNull(value) && value.Value == "":
		return "(key without a value; quote values with commas)"
	case !plainKey.MatchString(key.Value) || utf8.RuneCountInString(key.Value) > 100:
		return "(key with special characters)"
	default:
		return key.Value
	}
}
