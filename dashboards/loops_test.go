package dashboards_test

import (
	"fmt"
	"testing"
)

// Replica a leads, b is a standby, and c is gone. The table is read after 240 seconds.
func TestLoopsTableShowsProblemsAndDueTimes(t *testing.T) {
	t.Parallel()
	input := []series{claim("a", "1x4"), claim("b", "0x4")}
	add := func(metric, instance, loop, more, values string) {
		input = append(input, series{fmt.Sprintf(`%s{deployment="demo",instance=%q,loop=%q%s}`,
			metric, instance, loop, more), values})
	}
	const prefix = "plexsphere_background_loop_"
	for _, loop := range []string{"Failing", "Stalled", "Overdue"} {
		add("ALERTS", "a", loop, `,alertstate="firing",alertname="BackgroundLoop`+loop+`"`, "1x4")
	}
	for loop, running := range map[string]string{"Failing": "0x4", "late": "0x4", "busy": "1x4", "well": "0x4"} {
		add(prefix+"running", "a", loop, "", running)
	}
	for loop, due := range map[string]string{"late": "10x4", "busy": "10x4", "well": "300x4"} {
		add(prefix+"due_timestamp_seconds", "a", loop, "", due)
	}
	add(prefix+"due_timestamp_seconds", "b", "well", "", "0x4")
	add(prefix+"last_success_timestamp_seconds", "c", "well", "", "40x3 stale")
	add(prefix+"ticks_total", "a", "flaky", `,result="error"`, "0+1x4")

	var checks []any
	for column, rows := range map[string]map[string]float64{
		"State":        {"Failing": -5, "Stalled": -4, "Overdue": -3, "late": -2, "flaky": -1, "busy": 0, "well": 0},
		"Due in":       {"late": -230, "busy": -230, "well": 60},
		"Last success": {"well": 200},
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
