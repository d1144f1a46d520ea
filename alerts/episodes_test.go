package alerts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
)

// threeGaps has gaps of 6 s, 31 s and ten minutes, and an overlap. WANT stands for the deployments with a warning.
const threeGaps = `
rule_files: [` + shipped + `]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - {series: 'leader_lock_last_gap_seconds{deployment="short", lock="background-leader"}', values: '6x9'}
      - {series: 'leader_lock_last_gap_seconds{deployment="long", lock="background-leader"}', values: '31x9'}
      - {series: 'leader_lock_last_gap_seconds{deployment="outage", lock="background-leader"}', values: '600x9'}
      - {series: 'END{deployment="short", lock="background-leader"}', values: '0x9'}
      - {series: 'END{deployment="long", lock="background-leader"}', values: '0x9'}
      - {series: 'END{deployment="outage", lock="background-leader"}', values: '0x9'}
      - {series: 'REPLICA_clock_timestamp_seconds{deployment="two", instance="a"}', values: '100+15x9'}
      - {series: 'REPLICA_term_start_timestamp_seconds{deployment="two", instance="a", ago="0"}', values: '0x9'}
      - {series: 'REPLICA_term_end_timestamp_seconds{deployment="two", instance="a", ago="0"}', values: '99x9'}
      - {series: 'REPLICA_term_start_timestamp_seconds{deployment="two", instance="b", ago="0"}', values: '90x9'}
      - {series: 'REPLICA_term_end_timestamp_seconds{deployment="two", instance="b", ago="0"}', values: '100+15x9'}
    promql_expr_test:
      - {expr: 'sum by (deployment) (ALERTS)', eval_time: 2m, exp_samples: [WANT]}
`

func requireWarnings(t *testing.T, rules []shippedRule, deployments ...string) {
	t.Helper()
	want := ""
	for _, name := range deployments {
		want += `{labels: '{deployment="` + name + `"}', value: 1},`
	}
	runTests(t, ruleFile(t, rules), strings.NewReplacer("WANT", want, "REPLICA", "plexsphere_background_leader",
		"END", "leader_lock_last_gap_end_timestamp_seconds").Replace(threeGaps))
}

func TestThresholdSilencesShorterEpisodes(t *testing.T) {
	t.Parallel()
	requireWarnings(t, parseAllRules(t, mustRules(t, alerts.Params{EpisodeThreshold: 30 * time.Second})), "long", "outage")
}

func TestTwoRuleFilesKeepTheirOwnThresholds(t *testing.T) {
	t.Parallel()
	requireWarnings(t, slices.Concat(
		parseAllRules(t, mustRules(t, alerts.Params{Selector: `deployment="long"`, EpisodeThreshold: time.Minute})),
		parseAllRules(t, mustRules(t, alerts.Params{Selector: `deployment!="long"`})),
	), "short", "outage", "two")
}

// A gap of ten minutes has certainly paged.
func TestQueriesForGrafanaNeedNoRecordingRules(t *testing.T) {
	t.Parallel()
	requireWarnings(t, grafanaQueries(t, alerts.Params{}), "short", "long", "two")
}

// grafanaQueries returns Grafana's rules in a form that promtool can run.
func grafanaQueries(t *testing.T, p alerts.Params) []shippedRule {
	t.Helper()
	p.Format, p.DataSourceUID = alerts.FormatGrafana, "prom"
	var file struct {
		Groups []struct {
			Rules []struct {
				Title, For string
				Data       []struct{ Model struct{ Expr string } }
			}
		}
	}
	content := mustRules(t, p)
	if err := yaml.Unmarshal([]byte(content), &file); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(content, "background_leader:") || strings.Contains(content, "ALERTS") {
		t.Error("a query needs series that only the rules of Prometheus write")
	}
	var rules []shippedRule
	for _, rule := range file.Groups[0].Rules {
		rules = append(rules, shippedRule{Alert: rule.Title, For: rule.For, Expr: rule.Data[0].Model.Expr})
	}
	return rules
}
