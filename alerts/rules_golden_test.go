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
	const unread = "# Made from alerts/ by make generate.\n" +
		"# No template reads this file. It shows what the chart makes of formulas.yaml by default.\n"
	golden.Require(t, "../../deploy/helm/leader-exporter/files/"+shipped, unread+mustRules(t, alerts.Params{
		ScrapeInterval: 30 * time.Second, EvaluationInterval: 30 * time.Second,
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
