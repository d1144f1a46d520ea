package alerts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/alerts"
)

const queryFailing = "BackgroundLeaderQueryFailing"

func TestGrafanaSendsOneAlertIfQueriesFail(t *testing.T) {
	var sent []string
	for _, rule := range provisioned(t, alerts.Params{}).Rules {
		if rule.OnError != "KeepLast" {
			sent = append(sent, rule.Title+" "+rule.OnError)
		}
	}
	if len(sent) != 1 || sent[0] != queryFailing+" Alerting" {
		t.Errorf("these rules react: %q", sent)
	}
}

// A server that refuses the page's query must also refuse that of the watchdog.
func TestGrafanaWatchdogRunsTheWholeQueryForNoLeader(t *testing.T) {
	for _, p := range []alerts.Params{
		{},
		{ScrapeInterval: 15 * time.Second, Selector: `env=~"prod$"`, Lock: "importer", GroupBy: []string{"region"}},
	} {
		page, watchdog := pageAndWatchdog(t, p)
		if page == "" || !strings.Contains(watchdog, page) {
			t.Errorf("with %+v, this query lacks that of the page:\n%s", p, watchdog)
		}
	}
}

func TestGrafanaWatchdogIsSilentWithAndWithoutALeader(t *testing.T) {
	t.Parallel()
	const tests = `
tests:
  - interval: 1m
    input_series:
      - series: 'plexsphere_background_leader{deployment="prod", instance="a"}'
        values: 1x10 0x10
    promql_expr_test:
      - {eval_time: 10m, expr: %[1]q, exp_samples: []}
      - {eval_time: 10m, expr: %[2]q, exp_samples: []}
      - {eval_time: 20m, expr: %[1]q, exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 20m, expr: %[2]q, exp_samples: []}
`
	page, watchdog := pageAndWatchdog(t, alerts.Params{})
	runTests(t, "", fmt.Sprintf(tests, "count("+page+")", watchdog))
}

// pageAndWatchdog returns Grafana's queries for no leader, and for the failure of that query.
func pageAndWatchdog(t *testing.T, p alerts.Params) (page, watchdog string) {
	t.Helper()
	queries := make(map[string]string)
	for _, rule := range provisioned(t, p).Rules {
		queries[rule.Title] = rule.Data[0].Model.Expr
	}

	return queries["BackgroundLeaderMissing"], queries[queryFailing]
}
