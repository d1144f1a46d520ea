package runbook_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/dev/e2e/runbook"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// requireSilence runs the command against an Alertmanager. It must silence the pages of one deployment, and no others.
func requireSilence(t *testing.T, command runbook.Command, values map[string]string) {
	t.Helper()
	url := "http://" + rig.Alertmanager(t, "{route: {receiver: nobody}, receivers: [{name: nobody}]}").Address
	values["YOUR-ALERTMANAGER"] = url
	script, err := command.Fill(values)
	if err != nil {
		t.Fatal(err)
	}
	amtool := "amtool --alertmanager.url=" + url
	for _, labels := range []string{"prod datname=preview", "prod datname=shop", "prod", "test datname=preview"} {
		script += "\n" + amtool + " alert add alertname=BackgroundLeaderMissing deployment=" + labels
	}
	if out, code := shell(t, t.TempDir(), "set -e\n"+script); code != 0 {
		t.Fatal(out)
	}
	const page = "BackgroundLeaderMissing prod/"
	want := []string{page, page + "preview", page + "shop"}
	pgtest.Eventually(t, time.Minute, "only these pages are silenced", func() (bool, string) {
		out, _ := shell(t, t.TempDir(), amtool+" alert query --silenced --output=json 2>/dev/null")
		var alerts []struct{ Labels map[string]string }
		if err := json.Unmarshal([]byte(out), &alerts); err != nil {
			return false, fmt.Sprint(out, err)
		}
		var silenced []string
		for _, alert := range alerts {
			silenced = append(silenced, alert.Labels["alertname"]+" "+alert.Labels["deployment"]+"/"+alert.Labels["datname"])
		}
		slices.Sort(silenced)
		return slices.Equal(silenced, want), out
	})
}

// The rules remember a deployment for a time, and a ticket can follow the page when that time is over. Each
// silence begins at minute 0, and the change takes ten minutes.
func TestSilencesOutlastTheRulesMemory(t *testing.T) {
	commands, err := runbook.ReadAll(folder)
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(commands, func(c runbook.Command) bool { return strings.Contains(c.Text, "removed or renamed") })
	if i < 0 {
		t.Fatal("no runbook silences a removed deployment")
	}
	silence := regexp.MustCompile(`(?s)--duration=(\w+) .*alertname=~"(.*?)"`).FindStringSubmatch(commands[i].Text)
	_, guide := manual.Page(t, "silence expire")
	_, rollback, _ := strings.Cut(guide, "## Roll back")
	rules, file := manual.Root(t)+"/deploy/prometheus/background-leader.rules.yaml", t.TempDir()+"/test.yaml"
	if err := os.WriteFile(file, fmt.Appendf(nil, `
rule_files: [%q]
evaluation_interval: 5m
tests:
  - interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="old"}', values: 1x9 stale}
      - {series: 'leader_lock_up{deployment="old"}', values: 1x9 stale}
    promql_expr_test:
      - {eval_time: 1h, expr: count(ALERTS), exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: %s, expr: 'ALERTS or count_over_time(ALERTS{alertname!~%q, alertstate="firing"}[1d])'}
  - name: a rollback to replicas without the gauge
    interval: 1m
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod"}', values: 1x9 stale}
      - {series: 'leader_lock_up{deployment="prod"}', values: 1x600}
    promql_expr_test:
      - {eval_time: 1h, expr: count(ALERTS), exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: %s, expr: ALERTS}
  - name: a return to an older timeline
    interval: 1m
    input_series:
      - {series: 'leader_lock_timeline{deployment="prod",lock="background-leader"}', values: 2x9 1x590}
      - {series: 'leader_lock_held{deployment="prod",lock="background-leader"}', values: 1x600}
    promql_expr_test:
      - {eval_time: 1h, expr: count(ALERTS), exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: %s, expr: ALERTS}
`, rules, silence[1], silence[2],
		silenceLength(t, rollback), silenceLength(t, page(t, "BackgroundLeaderOnOldPrimary"))), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := rig.Promtool(t, "test", "rules", file); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func silenceLength(t *testing.T, text string) string {
	t.Helper()
	match := regexp.MustCompile(`--duration=(\w+)`).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("no --duration in:\n%s", text)
	}
	return match[1]
}
