package alerts_test

import (
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

func TestShippedRulesUseDefaultParams(t *testing.T) {
	golden.Require(t, "../../deploy/prometheus/"+shipped, mustRules(t, alerts.Params{}))
	golden.Require(t, "../"+shipped, mustRules(t, alerts.Params{}))
}

// The Prometheus Operator scrapes and evaluates every 30 seconds by default.
func TestRulesInHelmChartUseIntervalsOfPrometheusOperator(t *testing.T) {
	golden.Require(t, "../../deploy/helm/leader-exporter/files/"+shipped, mustRules(t, alerts.Params{
		ScrapeInterval: 30 * time.Second, EvaluationInterval: 30 * time.Second,
	}))
}

func TestRulesForPrometheusOperatorWithOtherLabels(t *testing.T) {
	golden.Require(t, "operator.golden", mustRules(t, alerts.Params{
		GroupBy: []string{"region", "deployment"}, Selector: `env=~"prod|stage", team!="x",`, Lock: "plxs",
		RunbookBaseURL: "https://wiki.example.org/runbooks/", Format: alerts.FormatPrometheusRule,
		ResourceLabels: map[string]string{"prometheus": "main"},
	}))
}

func mustRules(tb testing.TB, p alerts.Params) string {
	tb.Helper()
	out, err := alerts.Rules(p)
	if err != nil {
		tb.Fatal(err)
	}
	return string(out)
}
