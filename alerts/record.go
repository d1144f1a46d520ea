package alerts

import (
	"fmt"
	"hash/crc32"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// record is a recording rule. Its expression has the placeholders of an [alert]. Several records can have one name if
// their labels differ.
type record struct {
	name    string
	labels  map[string]string
	comment string
	expr    string
}

// records returns the recording rules that other rules use, in the order of evaluation.
func records(p Params) []record {
	return slices.Concat(leaderRecords(), termRecords(), episodeRecords(p), loopRecords(p), cutShortRecords())
}

// rule returns the recording rule for these parameters.
func (r record) rule(p Params) rule {
	labels := make(map[string]string)
	for name, value := range r.labels {
		labels[p.ownLabel(name)] = value
	}
	if id := p.ruleSet(); id != "" {
		labels[p.ownLabel("rule_set")] = id
	}
	return rule{Record: r.name, Expr: alert{expr: r.expr}.query(p), Labels: labels, comment: r.comment}
}

// ruleSet identifies rules that cover only some of the metrics. Prometheus can run several such files, and each must
// use its own recorded series.
func (p Params) ruleSet() string {
	if p.Selector == "" && p.Lock == defaultLock {
		return ""
	}
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(p.Lock+"\n"+p.Selector)))
}

// recorded matches the name of a recorded series, its matcher, and its range.
var recorded = regexp.MustCompile(`(background_leader:\w+:\w+)(?:\{(\w+)="(\w+)"\})?(?:\[([^\]]+)\])?`)

// withoutRecords replaces each recorded series by the expressions of its rules, because Grafana's file has none.
func withoutRecords(expr string, all []record) string {
	return recorded.ReplaceAllStringFunc(expr, func(series string) string {
		found := recorded.FindStringSubmatch(series)
		name, label, value, window := found[1], found[2], found[3], found[4]
		var parts []string
		for _, r := range all {
			if r.name != name || r.labels[label] != value {
				continue
			}
			part := "(" + withoutRecords(r.expr, all) + "\n)"
			for _, label := range slices.Sorted(maps.Keys(r.labels)) {
				part = fmt.Sprintf(`label_replace(%s, %q, %q, "", "")`, part, label, r.labels[label])
			}
			parts = append(parts, part)
		}
		if window != "" {
			window = "[" + window + ":$scrape]"
		}
		return "(" + strings.Join(parts, " or ") + ")" + window
	})
}
