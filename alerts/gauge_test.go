package alerts_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// Each scrape job is a recipe of docs/gauge.md.
func TestScrapeJobOfTheManualRenamesAGauge(t *testing.T) {
	t.Parallel()
	registry := prometheus.NewRegistry()
	roles := promauto.With(registry).NewGaugeVec(prometheus.GaugeOpts{Name: "current_leader"}, []string{"role"})
	roles.WithLabelValues("leader").Set(1)
	roles.WithLabelValues("standby").Set(0)
	promauto.With(registry).NewCounter(prometheus.CounterOpts{Name: "current_leader_changes_total"})
	replica := httptest.NewServer(promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	defer replica.Close()

	rename := manual.Block(t, "yaml", "regex: current_leader")
	_, page := manual.Page(t, rename)
	ofRole := regexp.MustCompile("`(source_labels: .*?)` and `(regex: .*?)`").FindStringSubmatch(page)
	forRole := strings.NewReplacer("source_labels: [__name__]", ofRole[1], "regex: current_leader", ofRole[2])
	config := "global: {scrape_interval: 200ms}\nscrape_configs:"
	for job, recipe := range map[string]string{
		"renamed": rename,
		"copy":    rename + manual.Block(t, "yaml", "action: keep"),
		"role":    forRole.Replace(rename),
	} {
		config += fmt.Sprintf("\n- job_name: %s\n  static_configs: [{targets: [%q]}]", job, replica.Listener.Addr()) +
			strings.ReplaceAll("\n"+recipe, "\n", "\n  ")
	}
	file := filepath.Join(t.TempDir(), "prometheus.yml")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	server := rig.Prometheus(t, file, t.TempDir())
	await := func(want ...string) {
		t.Helper()
		pgtest.Eventually(t, time.Minute, fmt.Sprint(want), func() (bool, string) {
			answer, err := rig.Promtool(t, "query", "instant", "--format=json", "http://"+server.Address,
				`label_join({__name__=~".*leader.*"}, "series", " ", "job", "__name__", "role")`)
			if err != nil {
				return false, fmt.Sprint(answer, err)
			}
			var samples []struct{ Metric map[string]string }
			err = json.Unmarshal([]byte(answer), &samples)
			var got []string
			for _, sample := range samples {
				got = append(got, strings.TrimSpace(sample.Metric["series"]))
			}
			slices.Sort(got)
			return err == nil && slices.Equal(got, want), fmt.Sprint(got, err)
		})
	}
	await(
		"copy plexsphere_background_leader leader", "copy plexsphere_background_leader standby",
		"renamed current_leader_changes_total",
		"renamed plexsphere_background_leader leader", "renamed plexsphere_background_leader standby",
		"role current_leader standby", "role current_leader_changes_total", "role plexsphere_background_leader leader",
	)
	replica.Close()
	await() // nothing repeats the last value of a dead leader
}

// As docs/gauge.md says.
func TestGaugeOfNaNPagesAsAMissingLeader(t *testing.T) {
	t.Parallel()
	const alert = "BackgroundLeaderMissing"
	series := fmt.Sprintf("      - {series: 'plexsphere_background_leader{deployment=\"prod\"}', values: '%s'}\n",
		strings.Repeat("NaN ", 21))
	if out := firingAlerts(t, rulesFor(t, alerts.Params{}, alert), alert, series); !strings.Contains(out, "no leader") {
		t.Errorf("no page:\n%s", out)
	}
}

// Each mistake keeps two leaders from paging, although all looks healthy.
func TestQueryOfGetPagedFindsMistakesInTheSetUp(t *testing.T) {
	t.Parallel()
	const (
		exporter = `leader_lock_led{deployment="prod",instance="x",lock="background-leader"}`
		gauge    = `plexsphere_background_leader{deployment="prod",`
	)
	query := manual.Block(t, "promql", "count(count by (instance)")
	rules := ruleFile(t, rulesFor(t, alerts.Params{}, query))
	both := []string{gauge + `instance="a"}`, gauge + `instance="b"}`}

	for name, test := range map[string]struct {
		rules    string
		replicas []string // the first leads
		want     string
	}{
		"no mistake":           {rules, both, "{value: 2}"},
		"no rules":             {"groups: []", both, ""},
		"no gauge":             {rules, nil, ""},
		"only the leader":      {rules, both[:1], "{value: 1}"},
		"one instance for all": {rules, []string{both[0], gauge + `instance="a",pod="b"}`}, "{value: 1}"},
	} {
		input := fmt.Sprintf("{series: %q, values: 1x5}", exporter)
		for i, series := range test.replicas {
			input += fmt.Sprintf(", {series: %q, values: %dx5}", series, 1-i)
		}

		dir := t.TempDir()
		tests := fmt.Sprintf("{rule_files: [%s], tests: [{interval: 1m, input_series: [%s], "+
			"promql_expr_test: [{eval_time: 2m, expr: %q, exp_samples: [%s]}]}]}", shipped, input, query, test.want)
		if err := errors.Join(os.WriteFile(filepath.Join(dir, shipped), []byte(test.rules), 0o600),
			os.WriteFile(filepath.Join(dir, "test.yaml"), []byte(tests), 0o600)); err != nil {
			t.Fatal(err)
		}

		if out, err := rig.Promtool(t, "test", "rules", filepath.Join(dir, "test.yaml")); err != nil {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
