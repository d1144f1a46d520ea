package alerts_test

import (
	"slices"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

func TestRecordingRuleOfTheManualLetsAnyGaugePage(t *testing.T) {
	t.Parallel()
	recorded := parseAllRules(t, manual.Block(t, "yaml", "expr: current_leader"))
	pages := rulesFor(t, alerts.Params{}, "BackgroundLeaderMissing BackgroundLeaderMultiple")
	runTests(t, ruleFile(t, slices.Concat(recorded, pages)), `
rule_files: [`+shipped+`]
evaluation_interval: 15s
tests:
  - interval: 1m
    input_series:
      - {series: 'current_leader{job="plexsphere", deployment="takeover", instance="a"}', values: 1x2 stale}
      - {series: 'current_leader{job="plexsphere", deployment="takeover", instance="b"}', values: 0x2 1x5}
      - {series: 'current_leader{job="plexsphere", deployment="two", instance="a"}', values: 1x8}
      - {series: 'current_leader{job="plexsphere", deployment="two", instance="b"}', values: 0x2 1x5}
      - {series: 'current_leader{job="plexsphere", deployment="frozen", instance="a"}', values: 1x2 stale}
      - {series: 'current_leader{job="plexsphere", deployment="frozen", instance="b"}', values: 0x8}
      - {series: 'current_leader{job="another", instance="c"}', values: 0x8}
    promql_expr_test:
      - expr: group by (deployment, alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 8m
        exp_samples:
          - {labels: '{deployment="two", alertname="BackgroundLeaderMultiple"}', value: 1}
          - {labels: '{deployment="frozen", alertname="BackgroundLeaderMissing"}', value: 1}
`)
}
