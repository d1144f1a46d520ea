package alerts_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// With either rule for planned downtime in the manual, no alert fires while the deployment is scaled to zero.
// The times of promtool's tests begin at midnight UTC.
func TestDocumentedRulesForPlannedDowntimeWork(t *testing.T) {
	t.Parallel()
	scaled := manual.Block(t, "yaml", "record: background_leader_planned_downtime")
	_, page := manual.Page(t, scaled)
	nightly := regexp.MustCompile("`(\\(hour\\(\\).*)`").FindStringSubmatch(page)
	if nightly == nil {
		t.Fatal("the page has no expression for the night")
	}
	documented := []string{scaled, regexp.MustCompile(`expr: .*`).ReplaceAllLiteralString(scaled, "expr: "+nightly[1])}
	const test = `
rule_files: [planned.yaml, ` + shipped + `]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod/api", instance="a"}', values: '1x10 stale'}
      - {series: 'kube_deployment_spec_replicas{namespace="prod", deployment="api"}', values: '3x10 0x100'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="BackgroundLeaderMissing",alertstate="firing"}[20m])', eval_time: 20m}
`
	for _, rules := range documented {
		dir := t.TempDir()
		for name, content := range map[string]string{
			"planned.yaml": rules, shipped: mustRules(t, alerts.Params{}), "test.yaml": test,
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if out, err := rig.Promtool(t, "test", "rules", filepath.Join(dir, "test.yaml")); err != nil {
			t.Errorf("with\n%s%v\n%s", rules, err, out)
		}
	}
}
