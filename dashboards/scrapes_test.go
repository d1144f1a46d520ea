package dashboards_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// atEachScrapeInterval runs the promtool tests that the function returns for each supported interval, in seconds.
func atEachScrapeInterval(t *testing.T, ruleFiles []string, tests func(t *testing.T, scrape int) []any) {
	t.Helper()
	for _, scrape := range []int{5, 15, 30, 60} {
		t.Run(fmt.Sprint(scrape, "s"), func(t *testing.T) {
			t.Parallel()
			content := map[string]any{"rule_files": ruleFiles, "evaluation_interval": "15s", "tests": tests(t, scrape)}
			if out, err := promtool(t, content, "test", "rules"); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// scraped returns half an hour of a series for a test with the interval 5s. The first scrape is after phase seconds.
// A negative value means that the series is absent.
func scraped(name string, scrape, phase int, value func(second int) int) series {
	var values []string
	for second := 0; second <= 1800; second += 5 {
		text := "_"
		if v := value(second); second%scrape == phase%scrape && v >= 0 {
			text = strconv.Itoa(v)
		}
		values = append(values, text)
	}
	return series{name, strings.Join(values, " ")}
}

// inGrafana returns the query and its step as Grafana computes them, if the data source has the default scrape
// interval. perPoint is the time range divided by the width of the panel.
func (q dashboardQuery) inGrafana(t *testing.T, timeRange string, perPoint time.Duration) (expr, step string) {
	t.Helper()
	atLeast := func(setting string) time.Duration {
		d, err := time.ParseDuration(cmp.Or(setting, "15s"))
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	text := func(d time.Duration) string { return fmt.Sprintf("%.0fs", d.Seconds()) }
	scrape := atLeast(q.minStep)
	values := defaultVariables()
	values["$__range"] = timeRange
	values["$__interval"] = text(max(perPoint, atLeast(cmp.Or(q.minStep, q.minInterval))))
	values["$__rate_interval"] = text(max(max(perPoint, atLeast(q.minInterval))+scrape, 4*scrape))
	return "# " + q.where + "\n" + interpolate(q.expr, values), values["$__interval"]
}

func check(expr, at string, want []sample) any {
	return map[string]any{"expr": expr, "eval_time": at, "exp_samples": want}
}

func promtoolTest(input []series, checks ...any) any {
	return map[string]any{"interval": "5s", "input_series": input, "promql_expr_test": checks}
}

// everyMetric returns series of each metric that a query reads. Counters rise, and gauges are 1.
func everyMetric(t *testing.T, scrape int) []series {
	t.Helper()
	known, asked := exported(t), map[string]bool{}
	for _, q := range allQueries(t) {
		for _, s := range selectors(t, q) {
			asked[s.metric] = true
		}
	}
	var all []series
	for metric := range asked {
		if metric == "ALERTS" || asked[metric+"_bucket"] {
			continue
		}
		value := func(int) int { return 1 }
		if slices.Contains([]string{"total", "bucket", "sum", "count"}, metric[strings.LastIndex(metric, "_")+1:]) {
			value = func(second int) int { return second }
		}
		labels, _ := labelsOf(known, metric)
		names := map[string]bool{}
		for _, variant := range [][2]string{{"1", "ok"}, {"+Inf", "error"}, {"+Inf", "ok"}, {"+Inf", "lost"}} {
			of := map[string]string{
				"deployment": "demo", "lock": "background-leader", "ago": "0", "le": variant[0], "result": variant[1],
				"verdict": "ok",
			}
			var pairs []string
			for _, label := range labels {
				pairs = append(pairs, fmt.Sprintf("%s=%q", label, cmp.Or(of[label], "x")))
			}
			names[metric+"{"+strings.Join(pairs, ",")+"}"] = true
		}
		for name := range names {
			all = append(all, scraped(name, scrape, 5, value))
		}
	}
	return all
}

func TestEveryQueryAnswersAtEachScrapeInterval(t *testing.T) {
	t.Parallel()
	atEachScrapeInterval(t, nil, func(t *testing.T, scrape int) []any {
		t.Helper()
		var checks []any
		for _, q := range slices.DeleteFunc(allQueries(t), dashboardQuery.mayBeEmpty) {
			expr, step := q.inGrafana(t, "5m", time.Second)
			times := []string{"10m", "10m15s", "10m45s"}
			if step == "60s" && !q.instant { // Grafana aligns a graph to its step
				times = times[:1]
			}
			for _, at := range times {
				checks = append(checks, check("group(("+expr+") > -Inf)", at, total(1))) // NaN is no answer
			}
		}
		return []any{promtoolTest(everyMetric(t, scrape), checks...)}
	})
}

// The windows of a graph leave out no pair of scrapes, whatever the step.
func TestGraphsShowOneEventAtEachScrapeInterval(t *testing.T) {
	t.Parallel()
	const lock, exporter = `,lock="background-leader"`, `,target="t"`
	counters := map[string]string{ // by query
		"Failed polls per minute: A":     "leader_exporter_poll_failures_total{%s" + exporter + "}",
		"Trouble with takeovers: B":      "plexsphere_background_leader_refused_transactions_total{%s}",
		"Trouble with takeovers: C":      "plexsphere_background_leader_failed_attempts_total{%s}",
		"Length of gaps and overlaps: A": "leader_lock_gaps_total{%s" + lock + "}",
		"Passes per minute: A":           "plexsphere_background_loop_ticks_total{%s" + `,result="error"}`,
	}
	atEachScrapeInterval(t, nil, func(t *testing.T, scrape int) (tests []any) {
		t.Helper()
		var checks []any
		for where := range counters {
			for _, perPoint := range []time.Duration{time.Second, 2 * time.Minute, 5 * time.Minute} {
				expr, step := queryAt(t, "deployment.json: "+where).inGrafana(t, "30m", perPoint)
				seen := fmt.Sprintf("sum(sum_over_time((%s)[30m:%s])) > bool 0", expr, step)
				checks = append(checks, check(seen, "30m", total(1)))
			}
		}
		for event := 600; event < 900; event += 50 {
			once := func(second int) int { return min(second/event, 1) }
			input := []series{scraped(`leader_lock_last_gap_seconds{deployment="demo"`+lock+"}", scrape, 20, once)}
			for _, name := range counters {
				input = append(input, scraped(fmt.Sprintf(name, `deployment="demo"`), scrape, 20, once))
			}
			tests = append(tests, promtoolTest(input, checks...))
		}
		return tests
	})
}

// replicaWithTerm returns what a replica publishes if it leads from start to end.
func replicaWithTerm(instance string, scrape, phase, start, end int) []series {
	const epoch = 10000 // the database's clock need not agree with that of Prometheus
	own := func(suffix, labels string, value func(int) int) series {
		return scraped(fmt.Sprintf(`plexsphere_background_leader%s{deployment="demo",instance=%q%s}`, suffix, instance,
			labels), scrape, phase, value)
	}
	ofTerm := func(suffix string, moment func(int) int) series {
		return own(suffix, `,ago="0"`, func(now int) int {
			if now < start {
				return -1
			}
			return epoch + moment(now)
		})
	}
	return []series{
		own("", "", func(now int) int { return map[bool]int{true: 1}[start <= now && now < end] }),
		own("_clock_timestamp_seconds", "", func(now int) int { return epoch + now }),
		own("_joined_timestamp_seconds", "", func(int) int { return epoch - 2000 }),
		ofTerm("_term_start_timestamp_seconds", func(int) int { return start }),
		ofTerm("_term_end_timestamp_seconds", func(now int) int { return min(now, end) }),
	}
}

// A gap of 9 seconds ends after 311 seconds, and an overlap of 7 seconds after 709. Each replica has its own phase.
func TestShippedRulesGiveEachEpisodeOnceWithItsLength(t *testing.T) {
	t.Parallel()
	rules, err := filepath.Abs("../deploy/prometheus/background-leader.rules.yaml")
	if err != nil {
		t.Fatal(err)
	}
	atEachScrapeInterval(t, []string{rules}, func(t *testing.T, scrape int) []any {
		t.Helper()
		replicas := slices.Concat(replicaWithTerm("a", scrape, 0, -1000, 302), replicaWithTerm("b", scrape, 20, 311, 709),
			replicaWithTerm("c", scrape, 40, 702, 9999))
		exporter := func(metric string, value int) series {
			return scraped(lockSeries(metric, "").Series, scrape, 10, func(now int) int { return min(now/311, 1) * value })
		}
		both := append(slices.Clone(replicas), exporter("leader_lock_gaps_total", 1),
			exporter("leader_lock_last_gap_seconds", 9), exporter("leader_lock_last_gap_end_timestamp_seconds", 311))

		var checks []any
		for _, c := range []struct {
			at, timeRange  string
			gaps, overlaps float64
		}{
			{"4m50s", "1h", 0, 0},
			{"7m", "1h", 1, 0}, // the series of the rules is still above 0
			{"13m30s", "1h", 1, 1},
			{"18m", "1h", 1, 1},
			{"18m", "8m", 0, 1},
		} {
			totals := cells{pastGaps: c.gaps, longestGap: 9 * c.gaps, pastOverlaps: c.overlaps, longestOverlap: 7 * c.overlaps}
			for where, want := range totals.onBoth() {
				expr, _ := queryAt(t, where).inGrafana(t, c.timeRange, time.Second)
				checks = append(checks, check("round("+expr+")", c.at, want))
			}
		}
		for letter, length := range map[string]float64{"B": 9, "C": 7} {
			expr, step := queryAt(t, "deployment.json: Length of gaps and overlaps: "+letter).inGrafana(t, "1h", time.Second)
			checks = append(checks, check(fmt.Sprintf("max_over_time((%s)[18m:%s])", expr, step), "18m", ofDemo(length)))
		}
		return []any{promtoolTest(replicas, checks...), promtoolTest(both, checks...)}
	})
}
