package dashboards_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// promtool runs promtool on a file with this content. The test fails if promtool is not installed.
func promtool(tb testing.TB, content any, args ...string) (string, error) {
	tb.Helper()
	return rig.Promtool(tb, append(args, saveYAML(tb, content))...)
}

func saveYAML(tb testing.TB, content any) string {
	tb.Helper()
	text, err := yaml.Marshal(content)
	if err != nil {
		tb.Fatal(err)
	}
	file := filepath.Join(tb.TempDir(), "file.yaml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		tb.Fatal(err)
	}
	return file
}

// runWithAlerts runs the checks on series with one sample a minute, beside the shipped alerts whose names match.
func runWithAlerts(t *testing.T, pattern string, input []series, checks []any) {
	t.Helper()
	type rule struct {
		Alert, Expr string
		For         string `yaml:",omitempty"`
		Labels      map[string]string
	}
	var file struct {
		Groups []struct {
			Name  string
			Rules []rule
		}
	}
	shipped, err := os.ReadFile("../deploy/prometheus/background-leader.rules.yaml")
	if err := errors.Join(err, yaml.Unmarshal(shipped, &file)); err != nil {
		t.Fatal(err)
	}

	wanted := regexp.MustCompile(pattern)
	for i, group := range file.Groups {
		file.Groups[i].Rules = slices.DeleteFunc(group.Rules, func(r rule) bool { return !wanted.MatchString(r.Alert) })
	}

	test := map[string]any{"interval": "1m", "input_series": input, "promql_expr_test": checks}
	content := map[string]any{"rule_files": []string{saveYAML(t, file)}, "tests": []any{test}}
	if out, err := promtool(t, content, "test", "rules"); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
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
	if err != nil || len(g.Rules) == 0 {
		t.Errorf("%d queries, %v\n%s", len(g.Rules), err, out)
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
