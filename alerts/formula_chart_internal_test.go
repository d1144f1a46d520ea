package alerts

import (
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

// The tests of the chart compare what it makes of this file with [Rules].
func TestChartHasTheRulesWithTheirFormulas(t *testing.T) {
	content, err := yaml.Marshal(file{groups(Params{}.withDefaults(), func(text string) string { return text })})
	if err != nil {
		t.Fatal(err)
	}
	golden.Require(t, "../../deploy/helm/leader-exporter/files/formulas.yaml",
		"# Made from alerts/ by make generate. templates/_intervals.tpl computes the formulas. With the default values,\n"+
			"# that gives background-leader.rules.yaml, which is easier to read.\n"+string(content))
}
