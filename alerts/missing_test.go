package alerts_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
)

// The labels come from the exporter's file, so its series up has neither those of GroupBy nor those of Selector.
func TestPageNamesTheExporterThatCannotBeScraped(t *testing.T) {
	t.Parallel()
	const (
		stops = "1x1 stale"
		fails = "1x1 0x20"
		plain = "Replicas that Prometheus scrapes: 0."
	)
	exporter := func(instance, samples, up string) string {
		return fmt.Sprintf(`      - {series: 'up{job="x",instance=%[1]q}', values: %[3]s}
      - {series: 'leader_lock_up{%[4]s}', values: %[2]s}
      - {series: 'leader_lock_terms_total{%[4]s,lock="background-leader"}', values: %[2]s}
`, instance, samples, up, fmt.Sprintf(`namespace="a",env="prod",job="x",instance=%q`, instance))
	}
	dead, named := exporter("db-1", stops, fails), plain+" Prometheus cannot scrape the exporter db-1."

	rules := rulesFor(t, alerts.Params{GroupBy: []string{"namespace"}, Selector: `env="prod"`}, "BackgroundLeaderMissing")
	for _, test := range []struct{ name, series, end string }{
		{"alone", dead, named},
		{"after another was removed", dead + exporter("db-2", stops, "1x1 0 stale"), named},
		{"another finds no leader", dead + exporter("db-2", "1x21", "1x21"), plain},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			if out := firingAlerts(t, rules, "BackgroundLeaderMissing", test.series); !strings.Contains(out, test.end+`"`) {
				t.Errorf("want a description that ends with\n%s\ngot\n%s", test.end, out)
			}
		})
	}
}
