package dashboards_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// scenario is a set of series, scraped once per minute, and what the dashboards show for them.
type scenario struct {
	name      string
	input     []series
	at        string              // the end of the time range or step; 1h by default
	timeRange string              // 1h by default
	step      string              // 1m by default
	want      map[string][]sample // by query, rounded to two decimals; nil means that the panel shows "unknown"
}

func runScenarios(t *testing.T, scenarios ...scenario) {
	t.Helper()
	queries := allQueries(t)
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			values := defaultVariables()
			values["$__range"], values["$__interval"] = cmp.Or(s.timeRange, "1h"), cmp.Or(s.step, "1m")
			values["$__rate_interval"] = values["$__interval"] + "60s"
			var checks []any
			for where, want := range s.want {
				i := slices.IndexFunc(queries, func(q dashboardQuery) bool { return q.where == where })
				if i < 0 {
					t.Fatalf("there is no query %q", where)
				}
				checks = append(checks, map[string]any{
					"expr":      fmt.Sprintf("# %s\nround(%s, 0.01)", where, interpolate(queries[i].expr, values)),
					"eval_time": cmp.Or(s.at, "1h"), "exp_samples": want,
				})
			}
			test := map[string]any{"interval": "1m", "input_series": s.input, "promql_expr_test": checks}
			if out, err := promtool(t, map[string]any{"tests": []any{test}}, "test", "rules"); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// total is a result about all deployments.
func total(value float64) []sample { return []sample{{`{}`, value}} }

// ofDemo is a result about the deployment "demo".
func ofDemo(value float64, labels ...string) []sample {
	return []sample{{`{deployment="demo",` + strings.Join(labels, ",") + `}`, value}}
}

// named is a result that only gives a name, in this label.
func named(label string) []sample { return []sample{{"{" + label + "}", 1}} }

// inRow is a result in the row of the default election.
func inRow(value float64, labels ...string) []sample {
	return ofDemo(value, append(labels, `election="default"`)...)
}
