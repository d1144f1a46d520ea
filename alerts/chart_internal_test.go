package alerts

import (
	"regexp"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

// withMarkers replaces each placeholder that depends on the intervals by a marker that the chart fills in.
func withMarkers(a alert) alert {
	formulas := strings.NewReplacer("$waiting", "$waiting", "$wait", "$("+string(a.wait)+")",
		"$window", "$("+string(a.window)+")", "$seconds(", "$seconds(", "$seconds", "$seconds("+string(a.window)+")",
		"$recent", "$("+string(recent)+")", "$threshold", "$handover")
	named := regexp.MustCompile(`\$(interval|scrape|handover|unsent|sampled[A-Z][a-z]+)`)
	for _, text := range []*string{&a.expr, &a.summary, &a.description} {
		*text = named.ReplaceAllString(inlineFormula.ReplaceAllString(formulas.Replace(*text), "<<$1=$2>>"), "<<$1>>")
	}
	return a
}

// The tests of the chart compare what it makes of this file with [Rules].
func TestChartHasTheRulesWithTheirFormulas(t *testing.T) {
	type waiting struct {
		Rule rule   `yaml:",inline"`
		Wait string `yaml:"wait,omitempty"`
	}
	p := Params{}.withDefaults()
	var rules []waiting
	for _, r := range append(records(p), record{name: objective(p).Record, expr: exactlyOne}) {
		r.expr = withMarkers(alert{expr: r.expr}).expr
		rules = append(rules, waiting{Rule: r.rule(p)})
	}
	for _, a := range all(p) {
		next := waiting{Rule: withMarkers(a).rule(p)}
		if a.wait != "" {
			next.Rule.For, next.Wait = 0, "<<="+string(a.wait)+">>"
		}
		rules = append(rules, next)
	}
	content, err := yaml.Marshal(rules)
	if err != nil {
		t.Fatal(err)
	}
	golden.Require(t, "../../deploy/helm/leader-exporter/files/formulas.yaml",
		"# Made from alerts/ by make golden. templates/_intervals.tpl fills in the markers. With the default values, that\n"+
			"# gives background-leader.rules.yaml, which explains each rule.\n"+
			strings.ReplaceAll(string(content), "\n  wait: ", "\n  for: "))
}
