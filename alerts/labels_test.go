package alerts_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
)

// The rules for such a label are those for any other one, except that their own label has another name.
func TestOwnLabelsGiveWayToGroupBy(t *testing.T) {
	t.Parallel()
	const labels = "ago|rule_set"
	prose := regexp.MustCompile(`(?m)(#|description:|summary:|labels:).*$|^ +\w+: ("?\w+"?)$`)
	for _, format := range []alerts.Format{alerts.FormatPrometheus, alerts.FormatGrafana} {
		rulesBy := func(labels string) string {
			p := alerts.Params{GroupBy: strings.Split(labels, "|"), Lock: "other", Format: format, DataSourceUID: "uid"}
			return prose.ReplaceAllString(mustRules(t, p), "")
		}
		others := rulesBy("my_" + strings.ReplaceAll(labels, "|", "|my_"))
		want := regexp.MustCompile(`\b(`+labels+`)[=,)"]`).ReplaceAllString(others, "exported_$0")
		if rulesBy(labels) != strings.ReplaceAll(want, "my_", "") {
			t.Errorf("%s: the rules for these labels differ from those for others", format)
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

func TestOldTimelineGivesWayToGroupBy(t *testing.T) {
	t.Parallel()
	const alert, labels = "BackgroundLeaderOnOldPrimary", `{old_timeline="mine", instance="x", lock="background-leader"}`
	out := firingAlerts(t, rulesFor(t, alerts.Params{GroupBy: []string{"old_timeline"}}, alert), alert, `
      - {series: 'leader_lock_timeline`+labels+`', values: 2 1x20}
      - {series: 'leader_lock_held`+labels+`', values: 1x20}
`)

	for _, want := range []string{`exported_old_timeline="1"`, "of old_timeline mine", "timeline 1.", "exporter is x."} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in\n%s", want, out)
		}
	}
}

// The query that names a database must not find one of another namespace, or one that the selector leaves out.
func TestPageNamesTheDatabaseWithOtherLabels(t *testing.T) {
	t.Parallel()
	tests := "rule_files: [" + shipped + "]\ntests:\n  - interval: 1m\n    input_series:\n"
	for labels, led := range map[string]string{
		`namespace="a", env="prod", datname="shop"`:     "1",
		`namespace="a", env="prod", datname="accounts"`: "0",
		`namespace="a", env="test", datname="accounts"`: "1",
		`namespace="a", env="test", datname="orders"`:   "0",
		`namespace="b", env="prod", datname="accounts"`: "1",
	} {
		for metric, value := range map[string]string{
			"terms_total": "1", "led_seconds_total": "9", "up": "1", "led": led, "held": led,
		} {
			tests += fmt.Sprintf("      - {series: 'leader_lock_%s{%s, lock=\"other\"}', values: %sx3}\n",
				metric, labels, value)
		}
	}
	tests += `
    alert_rule_test:
      - eval_time: 3m
        alertname: BackgroundLeaderMissing
        exp_alerts:
          - exp_labels: {severity: critical, namespace: a, datname: accounts}
            exp_annotations:
              summary: No leader is seen in database accounts of namespace a.
              description: 'For at least 2m, no leader has been seen in database accounts of namespace a.
                The lock is free.'
              runbook_url: https://wiki.example.org/BackgroundLeaderMissing.md
`
	runTests(t, mustRules(t, alerts.Params{
		GroupBy: []string{"namespace"}, Selector: `env="prod"`, Lock: "other", RunbookBaseURL: "https://wiki.example.org",
	}), tests)
}
