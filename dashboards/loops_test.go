package dashboards_test

import (
	"fmt"
	"testing"
)

// Replica a leads, b is a standby, and c is gone. The table is read after 240 seconds.
func TestLoopsTableShowsFailuresAndDueTimes(t *testing.T) {
	t.Parallel()
	input := []series{claim("a", "1x4"), claim("b", "0x4")}
	add := func(metric, instance, loop, values string) {
		name := fmt.Sprintf(`%s{deployment="demo",instance=%q,loop=%q}`, metric, instance, loop)
		input = append(input, series{name, values})
	}
	const prefix = "plexsphere_background_loop_"
	for loop, due := range map[string]string{"late": "10x4", "busy": "10x4", "well": "300x4"} {
		add(prefix+"due_timestamp_seconds", "a", loop, due)
	}
	add(prefix+"due_timestamp_seconds", "b", "well", "0x4")
	add(prefix+"last_success_timestamp_seconds", "c", "well", "40x3 stale")
	add(prefix+"pass_start_timestamp_seconds", "a", "busy", "210x4")
	add(prefix+"pass_start_timestamp_seconds", "b", "busy", "20x4")
	add(prefix+"consecutive_failures", "a", "busy", "2x4")
	add(prefix+"consecutive_failures", "b", "busy", "5x4")

	var checks []any
	for column, rows := range map[string]map[string]float64{
		"Due in":          {"late": -230, "busy": -230, "well": 60},
		"Last start":      {"busy": 30},
		"Failed in a row": {"busy": 2},
		"Last success":    {"well": 200},
	} {
		var want []sample
		for loop, value := range rows {
			want = append(want, sample{fmt.Sprintf("{loop=%q}", loop), value})
		}
		checks = append(checks, map[string]any{
			"expr": expr(t, "deployment.json: Loops: "+column), "eval_time": "4m", "exp_samples": want,
		})
	}
	test := map[string]any{"interval": "1m", "input_series": input, "promql_expr_test": checks}
	if out, err := promtool(t, map[string]any{"tests": []any{test}}, "test", "rules"); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// Replica a leads, and b is a standby. The time is 3600.
func TestWorkHasOneLineAmongTheProblems(t *testing.T) {
	t.Parallel()
	on := func(instance, name string, value int) series {
		return series{
			fmt.Sprintf(`plexsphere_background_loop_%s{deployment="demo",instance=%q,loop="l"}`, name, instance),
			fmt.Sprint(value, "x60"),
		}
	}
	due := func(at int) series { return on("a", "due_timestamp_seconds", at) }
	began := func(at int) series { return on("a", "pass_start_timestamp_seconds", at) }
	failed := func(instance string, n int) series { return on(instance, "consecutive_failures", n) }
	late := lockSeries("leader_job_state", "1x60", `loop="l",verdict="overdue"`)
	runs, limit := on("a", "running", 1), on("a", "timeout_seconds", 1800)
	const failing, overdue, overdueInDatabase = "K", "L", "M" // the queries of the list
	var scenarios []scenario
	for problem, cases := range map[string]map[string][]series{"": {
		"not due":                           {due(4000)},
		"due for 14 minutes":                {due(2760)},
		"a long run that the exporter sees": {due(0), runs, limit, began(2000), late},
		"within the limit":                  {due(0), runs, limit, began(2000), failed("a", 0)},
		"only a standby says that it is":    {due(4000), on("b", "due_timestamp_seconds", 0)},
	}, overdue: {
		"due for 16 minutes":    {due(2640)},
		"both witnesses see it": {due(0), late},
		"beyond the limit":      {due(0), runs, limit, began(1000)},
		"without a limit":       {due(0), runs, began(3500)},
		"the pass runs on a standby": {
			due(0), on("b", "running", 1), on("b", "timeout_seconds", 1800), on("b", "pass_start_timestamp_seconds", 3500),
		},
	}, overdueInDatabase: {
		"a job that the leader lacks": {late},
	}, failing: {
		"a retry within the limit": {due(0), runs, limit, began(3500), failed("a", 1)},
	}} {
		want := map[string][]sample{}
		for _, query := range []string{failing, overdue, overdueInDatabase} {
			want["deployment.json: Problems: "+query] = map[bool][]sample{true: ofDemo(1, `loop="l"`)}[query == problem]
		}
		for name, input := range cases {
			input = append(input, claim("a", "1x60"), claim("b", "0x60"))
			scenarios = append(scenarios, scenario{name: name, input: input, want: want})
		}
	}
	runScenarios(t, scenarios...)
}
