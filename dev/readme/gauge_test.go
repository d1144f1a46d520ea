package readme

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// One series of the gauge can be the sum of several processes. A recording rule would give an old value a new time.
func TestNoQueryAssumesThatTheGaugeIsAtMostOneOrRecordsIt(t *testing.T) {
	texts := documents(t)
	for _, name := range []string{
		"deploy/prometheus/background-leader.rules.yaml", "dashboards/deployment.json", "dashboards/fleet.json",
	} {
		content, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		texts[name] = string(content)
	}
	const gauge = `plexsphere_background_leader\b`
	const matchers, window = "(\\{(`[^`]*`|[^}`])*\\})?", `(\[[^\]]*\]( offset \w+| @ end\(\))?)?`
	assumption := regexp.MustCompile(gauge + matchers + window + `\)* == 1|(\b1 -|record:) ` + gauge)
	for name, text := range texts {
		for _, found := range assumption.FindAllString(text, -1) {
			t.Errorf("%s has %s", name, found)
		}
	}
}
