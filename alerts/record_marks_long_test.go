//go:build long

package alerts_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
)

// The marks of the dashboards' graph rest on the recording rules. Here each is an alert, which fires while it is drawn.
func TestLongGraphMarksShortEpisodesButNoRollout(t *testing.T) {
	t.Parallel()
	const end, gapMark, overlapMark = 26 * minute, "a_gap_has_ended", "an_overlap_has_ended"
	var stories []story
	for _, interval := range []int{15, 60} {
		for phase := range rounds(5, 20) {
			killed, name := episode(8), fmt.Sprint(" ", interval, " ", phase)
			killed.replicas[0].lives[1] = begins
			for _, s := range []story{
				{name: "gap", world: episode(8), once: []string{gapMark}},
				{name: "killed", world: killed, once: []string{gapMark}},
				{name: "overlap", world: episode(-12), once: []string{overlapMark}},
				{name: "rollouts", world: rollouts(name, end)},
			} {
				s.name, s.scrape = s.name+name, interval
				stories = append(stories, s)
			}
		}
	}
	records := rulesFor(t, alerts.Params{}, "background_leader:recent_gap:bool background_leader:recent_overlap:seconds")
	ruler{evaluation: 15, instead: slices.Concat(records, marks(t))}.tell(t, end, stories)
}

// marks returns the queries of the fleet's graph that name a deployment, for steps of 15 seconds.
func marks(t *testing.T) (rules []shippedRule) {
	t.Helper()
	var board struct {
		Panels []struct {
			Type    string
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	variables := strings.NewReplacer("${deployment:regex}", ".*", "${lock:regex}", ".*", "$__interval", "15s")
	if err := json.Unmarshal([]byte(variables.Replace(readFile(t, "../dashboards/fleet.json"))), &board); err != nil {
		t.Fatal(err)
	}
	toName := strings.NewReplacer(" ({{election}})", "", "{{datname}}", "one", " ", "_")
	for _, panel := range board.Panels {
		for _, query := range panel.Targets {
			if text, isMark := strings.CutPrefix(query.LegendFormat, "{{deployment}}: "); isMark && panel.Type == "timeseries" {
				rules = append(rules, shippedRule{Alert: toName.Replace(text), Expr: query.Expr})
			}
		}
	}
	return rules
}
