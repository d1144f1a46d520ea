package alerts_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
)

// The rules for such a label are those for any other one, except that their own label has another name.
func TestOwnLabelsGiveWayToGroupBy(t *testing.T) {
	t.Parallel()
	prose := regexp.MustCompile(`(?m)(#|description:|summary:).*$|^ +\w+: ("?\w+"?)$`)
	for _, format := range []alerts.Format{alerts.FormatPrometheus, alerts.FormatGrafana} {
		for _, label := range []string{"ago", "handover", "kind", "witness", "rule_set"} {
			rulesBy := func(label string) string {
				p := alerts.Params{GroupBy: []string{label}, Lock: "other", Format: format, DataSourceUID: "uid"}
				return prose.ReplaceAllString(mustRules(t, p), "")
			}
			want := regexp.MustCompile(`\b`+label+`([=,)"])`).ReplaceAllString(rulesBy("cluster"), "exported_"+label+"$1")
			if rulesBy(label) != strings.ReplaceAll(want, "cluster", label) {
				t.Errorf("%s: the rules for the label %s differ from those for another one", format, label)
			}
		}
	}
}

func TestGapIsReportedWithLabelsThatTheRulesUseToo(t *testing.T) {
	t.Parallel()
	const labels = `ago="a", election="e", handover="h", kind="k", witness="w"`
	const tests = `
rule_files: [` + shipped + `]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - series: 'leader_lock_last_gap_seconds{` + labels + `, lock="background-leader"}'
        values: 0x8 6x9
      - series: 'leader_lock_last_gap_end_timestamp_seconds{` + labels + `, lock="background-leader"}'
        values: 0x8 131x9
    promql_expr_test:
      - expr: sum without (alertname, alertstate, severity) (ALERTS{alertname="BackgroundLeaderGap"})
        eval_time: 3m
        exp_samples: [{labels: '{` + labels + `}', value: 1}]
`
	runTests(t, mustRules(t, alerts.Params{GroupBy: []string{"ago", "election", "handover", "kind", "witness"}}), tests)
}
