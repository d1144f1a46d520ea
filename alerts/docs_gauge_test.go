package alerts_test

import (
	"encoding/json"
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
		"copy":    rename + manual.Block(t, "yaml", "leader, action: keep"),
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
