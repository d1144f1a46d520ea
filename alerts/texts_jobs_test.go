package alerts_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// The texts come from queries, which must find the alert's job and no other, whatever its name and labels.
func TestTicketSaysWhereTheJobIs(t *testing.T) {
	t.Parallel()
	const (
		name    = "a\"} or up{b=\"\\ %d `{{ . }}`"
		prefix  = "plexsphere_background_loop_"
		overdue = "has been overdue. Either a due time has passed without a recorded success, " +
			"or the next one is later than the job's schedule allows."
		leader = `namespace="a",env="prod",instance="api-1"`
	)
	ofJob := fmt.Sprintf(`namespace="a",env="prod",loop=%q`, name)
	input := func(metric, labels string, value int) string {
		return fmt.Sprintf("      - {series: %q, values: %dx20}\n", metric+"{"+labels+"}", value)
	}
	replica := func(gauge string, value int) string { return input(prefix+gauge, ofJob+`,instance="api-1"`, value) }
	stored := func(schema, verdict, more string) string {
		return input("leader_job_state", fmt.Sprintf(`%s,datname="app",schemaname=%q,verdict=%q%s`,
			ofJob, schema, verdict, more), 1)
	}
	calls := func(schema, verdict string) string {
		return " In database app, schema " + schema + ", the exporter calls the job " + verdict + "."
	}
	var strangers, tenants, firstTenants string
	for _, labels := range []string{
		strings.Replace(ofJob, `"a"`, `"b"`, 1), strings.Replace(ofJob, "prod", "test", 1), `namespace="a",env="prod"`,
	} {
		strangers += input("leader_job_state", labels+`,verdict="ok"`, 1) + input(prefix+"running", labels, 0) +
			input(prefix+"due_timestamp_seconds", labels, 9000)
	}
	for i := range 6 {
		if tenants += stored(fmt.Sprint("t", i), "ok", ""); i < 4 {
			firstTenants += calls(fmt.Sprint("t", i), "ok")
		}
	}
	rules := rulesFor(t, alerts.Params{GroupBy: []string{"namespace"}, Selector: `env="prod"`}, "BackgroundLoopStalled")
	for _, test := range []struct{ name, alert, series, end string }{
		{
			"seen only by two exporters", "Overdue",
			stored("{{ x }}", "overdue", `,instance="x"`) + stored("{{ x }}", "overdue", `,instance="y"`),
			overdue + calls("{{ x }}", "overdue"),
		},
		{
			"removed from the code of a scraped leader", "Overdue",
			stored("public", "overdue", "") + input("plexsphere_background_leader", leader, 1),
			overdue + calls("public", "overdue") + " No scraped replica has the job.",
		},
		{
			"stored, but only on a standby", "Overdue",
			stored("public", "overdue", `,election="billing"`) + replica("running", 0),
			overdue + calls("public, election billing", "overdue") + " The standby api-1 has the job, but the leader does not.",
		},
		{
			"never on a leader", "Overdue", replica("running", 0) + replica("first_due_timestamp_seconds", -4000),
			overdue + " The standby api-1 has the job, but the leader does not.",
		},
		{
			"old tables are left", "Overdue",
			stored("private", "ok", "") + stored("public", "overdue", "") + replica("running", 0) +
				replica("due_timestamp_seconds", 9000),
			overdue + calls("public", "overdue") + calls("private", "ok"),
		},
		{
			"one of many tenants", "Failing", tenants + stored("t9", "failing", ""),
			"its last error." + calls("t9", "failing") + firstTenants + " It knows more jobs of that name.",
		},
		{
			"hanging", "Stalled", stored("public", "running", "") + replica("running", 1) + replica("ticks_total", 0),
			"the work may run twice." + calls("public", "running"),
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			if out := firingAlerts(t, rules, "BackgroundLoop"+test.alert, strangers+test.series); !strings.Contains(out,
				strings.TrimPrefix(fmt.Sprintf("%q", test.end), `"`)) {
				t.Errorf("want a description that ends with\n%s\ngot\n%s", test.end, out)
			}
		})
	}
}

// firingAlerts returns what promtool prints about the alerts of that name after 20 minutes. It quotes their texts.
func firingAlerts(t *testing.T, rules []shippedRule, alert, series string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range map[string]string{
		shipped: ruleFile(t, rules),
		"test.yaml": "rule_files: [" + shipped + "]\ntests:\n  - interval: 1m\n    input_series:\n" + series +
			"    alert_rule_test: [{eval_time: 20m, alertname: " + alert + ", exp_alerts: []}]\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, _ := rig.Promtool(t, "test", "rules", filepath.Join(dir, "test.yaml")) // it fails, because it expects none
	return out
}
