package dashboards_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// promtool runs promtool on a file with this content. The test fails if promtool is not installed.
func promtool(tb testing.TB, content any, args ...string) (string, error) {
	tb.Helper()
	text, err := yaml.Marshal(content)
	if err != nil {
		tb.Fatal(err)
	}
	file := filepath.Join(tb.TempDir(), "file.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		tb.Fatal(err)
	}
	return rig.Promtool(tb, append(args, file)...)
}

func TestQueriesAreValid(t *testing.T) {
	type rule struct {
		Record string            `yaml:"record"`
		Expr   string            `yaml:"expr"`
		Labels map[string]string `yaml:"labels"` // makes equal queries of different dashboards unique
	}
	type group struct {
		Name  string `yaml:"name"`
		Rules []rule `yaml:"rules"`
	}
	g := group{Name: "dashboards"}
	for i, q := range allQueries(t) {
		g.Rules = append(g.Rules, rule{
			"dashboard:query", interpolate(q.expr, defaultVariables()), map[string]string{"number": strconv.Itoa(i)},
		})
	}
	out, err := promtool(t, map[string]any{"groups": []group{g}}, "check", "rules", "--lint=all", "--lint-fatal")
	if err != nil || !strings.Contains(out, strconv.Itoa(len(g.Rules))+" rules found") {
		t.Errorf("%v\n%s", err, out)
	}
}

// series is an input series of a promtool test.
type series struct {
	Series string `yaml:"series"`
	Values string `yaml:"values"`
}

// sample is an expected sample.
type sample struct {
	Labels string  `yaml:"labels"`
	Value  float64 `yaml:"value"`
}

// expr returns the query of a panel, with values for its variables.
func expr(tb testing.TB, where string) string {
	tb.Helper()
	return interpolate(queryAt(tb, where).expr, defaultVariables())
}

func queryAt(tb testing.TB, where string) dashboardQuery {
	tb.Helper()
	for _, q := range allQueries(tb) {
		if q.where == where {
			return q
		}
	}
	tb.Fatalf("there is no query %q", where)
	return dashboardQuery{}
}

func claim(instance, values string) series { return claimIn("", instance, values) }

func claimIn(election, instance, values string) series {
	labels := fmt.Sprintf(`{deployment="demo",election=%q,instance=%q}`, election, instance)
	return series{"plexsphere_background_leader" + labels, values}
}

// lockSeries returns a series of the exporter about the demo's lock.
func lockSeries(metric, values string, more ...string) series {
	labels := append([]string{`deployment="demo",instance="x",target="t",datname="d",lock="background-leader"`}, more...)
	return series{metric + "{" + strings.Join(labels, ",") + "}", values}
}

func holderIs(name, values string) series {
	return lockSeries("leader_lock_holder_info", values, `application_name="`+name+`",usename="u",client_addr=""`)
}

const exporterUp = `leader_lock_up{deployment="demo",instance="x",target="t"}`

// Panels show the right values in states that do not occur in the demo. Each test ends after four minutes, with one
// scrape per minute.
func TestPanelsInUnusualStates(t *testing.T) {
	t.Parallel()
	terms := func(values string) series { return lockSeries("leader_lock_terms_total", values) }
	for _, tc := range []struct {
		name, query string
		input       []series
		want        []sample // if empty, the panel shows "unknown"
	}{
		{
			"one leader", "deployment.json: Leaders now: A",
			[]series{claim("a", "1x4"), claim("b", "0x4"), lockSeries("leader_lock_held", "1x4")},
			[]sample{{`{deployment="demo"}`, 1}},
		},
		{
			"no leader", "deployment.json: Leaders now: A",
			[]series{claim("a", "0x4"), lockSeries("leader_lock_held", "0x4")},
			[]sample{{`{deployment="demo"}`, 0}},
		},
		{
			"two leaders", "deployment.json: Leaders now: A",
			[]series{claim("a", "1x4"), claim("b", "1x4"), lockSeries("leader_lock_held", "1x4")},
			[]sample{{`{deployment="demo"}`, 2}},
		},
		{
			"two leaders without the lock", "deployment.json: Leaders now: A",
			[]series{claim("a", "1x4"), claim("b", "1x4"), lockSeries("leader_lock_held", "0x4")},
			[]sample{{`{deployment="demo"}`, 2}},
		},
		{
			"a held lock without a leader", "deployment.json: Leaders now: A",
			[]series{claim("a", "0x4"), lockSeries("leader_lock_held", "1x4")},
			[]sample{{`{deployment="demo"}`, -1}},
		},
		{
			"a leader without the lock", "deployment.json: Leaders now: A",
			[]series{claim("a", "1x4"), lockSeries("leader_lock_held", "0x4")},
			[]sample{{`{deployment="demo"}`, -2}},
		},
		{
			"the exporter cannot reach the server", "deployment.json: Leaders now: A",
			[]series{claim("a", "1x4"), {exporterUp, "0x4"}},
			[]sample{{`{deployment="demo"}`, 1}},
		},
		{
			"no replica is scraped", "deployment.json: Leaders now: A",
			[]series{claim("a", "1 1 stale"), lockSeries("leader_lock_held", "1x4")},
			nil,
		},
		{
			"another deployment", "deployment.json: Leaders now: A",
			[]series{{`plexsphere_background_leader{deployment="demo2",instance="a"}`, "1x4"}},
			nil,
		},
		{"an HA pair scrapes", "deployment.json: Leaders now: A", []series{
			{`plexsphere_background_leader{deployment="demo",instance="a",prometheus="1"}`, "1x4"},
			{`plexsphere_background_leader{deployment="demo",instance="a",prometheus="2"}`, "1x4"},
		}, []sample{{`{deployment="demo"}`, 1}}},

		// Two elections with a leader each are not one with two leaders.
		{
			"two elections", "deployment.json: Leaders now: A",
			[]series{
				claim("a", "1x4"), lockSeries("leader_lock_held", "1x4"),
				claimIn("billing", "b", "1x4"), claimIn("billing", "c", "0x4"),
				lockSeries("leader_lock_held", "0x4", `election="billing"`),
			},
			[]sample{{`{deployment="demo"}`, 1}, {`{deployment="demo",election="billing"}`, -2}},
		},
		{
			"two elections in a table", "fleet.json: Who leads: Leaders",
			[]series{claim("a", "1x4"), claimIn("billing", "a", "0x4"), claimIn("billing", "b", "1x4")},
			[]sample{{`{deployment="demo",election="default"}`, 1}, {`{deployment="demo",election="billing"}`, 1}},
		},
		{
			"a deployment with two elections", "fleet.json: Deployments: B",
			[]series{claim("a", "1x4"), claimIn("billing", "b", "1x4")},
			[]sample{{`{}`, 1}},
		},
		{
			"one of two elections without a leader", "fleet.json: Deployments: B",
			[]series{claim("a", "1x4"), claimIn("billing", "b", "0x4")},
			[]sample{{`{}`, 0}},
		},
		{
			"a deployment without a leader in two elections", "fleet.json: Deployments without exactly one leader: A",
			[]series{claim("a", "0x4"), claimIn("billing", "b", "0x4")},
			[]sample{{`{}`, 1}},
		},
		{
			"a deployment with only a named election", "fleet.json: Deployments without exactly one leader: C",
			[]series{claimIn("billing", "b", "0x4"), {exporterUp, "1x4"}},
			[]sample{{`{}`, 0}},
		},
		{
			"a pass on a replica that leads one of two elections", "deployment.json: Running loops by role: A",
			append(passOn("a"), claim("a", "0x4"), claimIn("billing", "a", "1x4"), claim("b", "0x4")),
			[]sample{{`{deployment="demo"}`, 1}},
		},

		{
			"a holder", "deployment.json: Who holds the lock: A",
			[]series{holderIs("api/r1", "1x4"), lockSeries("leader_lock_held", "1x4")},
			[]sample{{`{deployment="demo",election="default",application_name="api/r1",holder="r1"}`, 1}},
		},
		{
			"a free lock", "deployment.json: Who holds the lock: A",
			[]series{holderIs("r1", "1 1 stale"), lockSeries("leader_lock_held", "1 1 0 0 0")},
			[]sample{{`{deployment="demo",election="default",holder="nobody"}`, 0}},
		},
		{
			"a lock that several sessions hold", "deployment.json: Who holds the lock: A",
			[]series{holderIs("r1", "1x4"), lockSeries("leader_lock_held", "1x4"), lockSeries("leader_lock_holders", "2x4")},
			[]sample{{`{deployment="demo",election="default",holder="several sessions"}`, 2}},
		},
		{
			"an exporter that cannot reach the server", "deployment.json: Who holds the lock: A",
			[]series{holderIs("r1", "1 1 stale"), lockSeries("leader_lock_held", "1 1 stale"), terms("7x4")},
			[]sample{{`{deployment="demo",election="default",holder="unknown"}`, 7}},
		},
		{
			"an exporter that is gone", "deployment.json: Who holds the lock: A",
			[]series{holderIs("r1", "1 1 stale"), lockSeries("leader_lock_held", "1 1 stale"), terms("7 7 stale")},
			[]sample{{`{deployment="demo",election="default",holder="unknown"}`, 7}},
		},

		{
			"a leader for four fifths of the time", "deployment.json: One leader, last 30 days: A",
			[]series{{`background_leader:exactly_one:bool{deployment="demo"}`, "1 1 0 1 1"}},
			[]sample{{`{deployment="demo"}`, 0.8}},
		},
		{
			"a replica without the name of its pod", "deployment.json: Who leads: A",
			[]series{claim("10.0.0.7:9090", "1x4")},
			[]sample{{`{deployment="demo",replica="10.0.0.7:9090"}`, 1}},
		},
		{
			"a pod", "deployment.json: Who leads: A",
			[]series{{`plexsphere_background_leader{deployment="demo",instance="10.0.0.7:9090",pod="api-x2x"}`, "1x4"}},
			[]sample{{`{deployment="demo",replica="api-x2x"}`, 1}},
		},

		{
			"terms", "deployment.json: In this time range: New terms",
			[]series{terms("5 5 6 7 7")},
			[]sample{{`{deployment="demo",election="default"}`, 2}},
		},
		{
			"terms across a restart", "deployment.json: In this time range: New terms",
			[]series{terms("5 6 1 1 2")},
			[]sample{{`{deployment="demo",election="default"}`, 2}},
		},
		{"terms by two exporters", "deployment.json: In this time range: New terms", []series{terms("5 5 6 7 7"), {
			`leader_lock_terms_total{deployment="demo",instance="y",target="t",datname="d",lock="background-leader"}`,
			"1 1 2 3 3",
		}}, []sample{{`{deployment="demo",election="default"}`, 2}}},

		{
			"a pass on the leader", "deployment.json: Running loops by role: B",
			append(passOn("a"), claim("a", "1x4"), claim("b", "0x4")),
			[]sample{{`{deployment="demo"}`, 0}},
		},
		{
			"a pass on a standby", "deployment.json: Running loops by role: B",
			append(passOn("b"), claim("a", "1x4"), claim("b", "0x4")),
			[]sample{{`{deployment="demo"}`, 1}},
		},

		{
			"no expected application names", "deployment.json: Session that holds the lock: Foreign",
			[]series{lockSeries("leader_lock_holder_visible", "1x4")},
			[]sample{
				{`{deployment="demo",election="default",target="t",datname="d",lock="background-leader"}`, -1},
			},
		},
		{
			"a foreign holder", "deployment.json: Session that holds the lock: Foreign",
			[]series{lockSeries("leader_lock_holder_visible", "1x4"), lockSeries("leader_lock_foreign_holder", "1x4")},
			[]sample{
				{`{deployment="demo",election="default",target="t",datname="d",lock="background-leader"}`, 1},
			},
		},

		{"no deployment has a leader", "fleet.json: Deployments: B", []series{claim("a", "0x4")}, []sample{{`{}`, 0}}},
		{"no replica is scraped in any deployment", "fleet.json: Deployments: B", []series{{exporterUp, "1x4"}}, nil},
		{
			"a deployment without scraped replicas", "fleet.json: Deployments without exactly one leader: C",
			[]series{{exporterUp, "1x4"}},
			[]sample{{`{}`, 1}},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			content := map[string]any{"tests": []any{map[string]any{
				"interval": "1m", "input_series": tc.input,
				"promql_expr_test": []any{map[string]any{"expr": expr(t, tc.query), "eval_time": "4m", "exp_samples": tc.want}},
			}}}
			if out, err := promtool(t, content, "test", "rules"); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// passOn returns the series of a loop that runs a pass on one of two replicas.
func passOn(instance string) []series {
	var all []series
	for _, replica := range []string{"a", "b"} {
		value := map[bool]string{true: "1x4", false: "0x4"}[replica == instance]
		all = append(all, series{
			`plexsphere_background_loop_running{deployment="demo",instance="` + replica + `",loop="l"}`, value,
		})
	}
	return all
}
