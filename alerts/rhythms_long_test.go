//go:build long

package alerts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/alerts"
)

// The times of the scenarios, with the default intervals. The bounds are those of docs/alerts.md.
const (
	scrape   = 15 * time.Second
	bound    = 65 * time.Second // 5 CI + S + T + E
	begins   = 5 * time.Minute  // the fault
	ends     = 45 * time.Minute
	finished = ends + 5*time.Minute
)

const pages = "BackgroundLeaderMissing BackgroundLeaderMultiple BackgroundLeaderPhantom"

// scenario is a promtool test. It can contain several deployments.
type scenario struct {
	series, checks strings.Builder
	sendsMarkers   bool // write a staleness marker after the last sample
}

// add adds a series. The function returns its value at a time, or no value if there is no sample.
func (s *scenario) add(name string, at func(time.Duration) (value int, exists bool), labels ...any) {
	var values strings.Builder
	existed := false
	for now := time.Duration(0); now <= finished; now += scrape {
		value, exists := at(now)
		switch {
		case exists:
			fmt.Fprint(&values, value, " ")
		case existed && s.sendsMarkers:
			values.WriteString("stale ")
		default:
			values.WriteString("_ ")
		}
		existed = exists
	}
	matchers := ""
	for i := 0; i < len(labels); i += 2 {
		matchers += fmt.Sprintf(",%v=%q", labels[i], fmt.Sprint(labels[i+1]))
	}
	fmt.Fprintf(&s.series, "      - {series: '%s{%s}', values: '%s'}\n", name, matchers[1:], &values)
}

// addExporter adds the exporter's series. Its value of leader_lock_held comes from the function.
func (s *scenario) addExporter(deployment string, held, up func(time.Duration) (int, bool)) {
	labels := []any{"deployment", deployment, "target", "main", "datname", "app", "lock", "background-leader"}
	ifUp := func(value func(time.Duration) int) func(time.Duration) (int, bool) {
		return func(now time.Duration) (int, bool) {
			_, exists := up(now)
			return value(now), exists
		}
	}
	s.add("leader_lock_held", ifUp(func(now time.Duration) int { v, _ := held(now); return v }), labels...)
	s.add("leader_lock_terms_total", ifUp(func(time.Duration) int { return 1 }), labels...)
	s.add("leader_lock_up", ifUp(func(time.Duration) int { return 1 }), labels[:4]...)
	s.add("leader_exporter_last_success_timestamp_seconds",
		ifUp(func(now time.Duration) int { return int(now.Seconds()) }), labels[:4]...)
}

// expect adds a query with its result, for example `{alertname="X"} 3`.
func (s *scenario) expect(at time.Duration, query string, samples ...string) {
	fmt.Fprintf(&s.checks, "      - expr: '%s'\n        eval_time: %s\n        exp_samples: [", query, at)
	for _, sample := range samples {
		labels, value, _ := strings.Cut(sample, "} ")
		fmt.Fprintf(&s.checks, "{labels: '%s}', value: %s},", labels, value)
	}
	s.checks.WriteString("]\n")
}

// runScenarios runs promtool once for all scenarios.
func runScenarios(t *testing.T, rules string, all []*scenario) {
	t.Helper()
	var content strings.Builder
	content.WriteString("rule_files: [" + shipped + "]\nevaluation_interval: 15s\ntests:\n")
	for _, s := range all {
		content.WriteString("  - interval: 15s\n    input_series:\n" + s.series.String() + "    promql_expr_test:\n" +
			s.checks.String())
	}
	runTests(t, rules, content.String())
}

func always(time.Duration) (int, bool) { return 1, true }

// rhythm is how replicas crash: each runs for a while, never leads, and is down for a while.
type rhythm struct {
	up, down time.Duration
	replicas int
	inStep   bool
}

// samples returns the value of a replica's gauge: the first one leads before and after the fault.
func (r rhythm) samples(replica int) func(time.Duration) (int, bool) {
	return func(now time.Duration) (int, bool) {
		if now < begins || now >= ends {
			return map[int]int{0: 1}[replica], true
		}
		cycle := r.up + r.down
		offset := r.up // all crash when the fault begins
		if !r.inStep {
			offset += cycle * time.Duration(replica) / time.Duration(r.replicas)
		}
		return 0, (now-begins+offset)%cycle < r.up
	}
}

// Replicas that crash before one of them can lead page once, whatever their rhythm, and whether or not an exporter
// watches the lock.
func TestLongCrashLoopsPageOnce(t *testing.T) {
	t.Parallel()
	var all []*scenario
	for _, up := range []time.Duration{1, 5, 15, 30, 60, 90, 120} {
		for _, down := range []time.Duration{1, 15, 30, 60, 90, 120, 180} {
			all = append(all, crashLoops(up*time.Second, down*time.Second))
		}
	}
	runScenarios(t, ruleFile(t, rulesFor(t, alerts.Params{}, pages)), sample(all))
}

// sample returns every third scenario with -short, and otherwise all.
func sample(all []*scenario) (some []*scenario) {
	for i, s := range all {
		if i%3 == 0 || !testing.Short() {
			some = append(some, s)
		}
	}
	return some
}

// crashLoops returns a scenario with nine deployments whose replicas crash in this rhythm.
func crashLoops(up, down time.Duration) *scenario {
	s := &scenario{sendsMarkers: true}
	exporters := map[string]func(time.Duration) (int, bool){
		"with": always, "without": nil,
		"restarting": func(now time.Duration) (int, bool) { return 1, now%(2*time.Minute) >= 30*time.Second },
	}
	held := func(now time.Duration) (int, bool) { return map[bool]int{true: 1}[now < begins || now >= ends], true }
	for _, r := range []rhythm{{up, down, 3, true}, {up, down, 3, false}, {up, down, 1, true}} {
		for exporter, runs := range exporters {
			deployment := fmt.Sprintf("%+v, %s exporter", r, exporter)
			for i := range r.replicas {
				s.add("plexsphere_background_leader", r.samples(i), "deployment", deployment, "instance", i)
			}
			if runs != nil {
				s.addExporter(deployment, held, runs)
			}
		}
	}
	const firing = `ALERTS{alertstate="firing"}`
	const allFire = `{alertname="BackgroundLeaderMissing"} 9`
	// The alert fires at each evaluation from the bound to the end of the fault.
	last := ends - scrape
	since := (begins + 2*bound + 2*scrape).Truncate(scrape)
	s.expect(last, fmt.Sprintf("count by (alertname) (count_over_time(%s[%s]) == %d)", firing,
		last-since-time.Second, (last-since)/scrape), allFire)
	s.expect(ends+bound, fmt.Sprintf("count(%s)", firing))
	s.expect(finished, fmt.Sprintf("count by (alertname) (count_over_time(%s[%s]))", firing, finished), allFire)
	return s
}

// A healthy rolling restart fires no alert, even if each new leader is the next replica to be replaced.
// Neither does it if the metrics arrive without staleness markers.
func TestLongRollingRestartsFireNoAlert(t *testing.T) {
	t.Parallel()
	var all []*scenario
	for _, sendsMarkers := range []bool{true, false} {
		for replicas := 3; replicas <= 10; replicas++ {
			for _, pace := range []time.Duration{10, 20, 45, 120} {
				s := rollingRestart(replicas, pace*time.Second)
				s.sendsMarkers = sendsMarkers
				all = append(all, s)
			}
		}
	}
	runScenarios(t, mustRules(t, alerts.Params{}), sample(all))
}

// rollingRestart returns a scenario in which the leader is replaced again and again.
func rollingRestart(replicas int, pace time.Duration) *scenario {
	s := &scenario{}
	replaced := func(i int) time.Duration { return begins + time.Duration(i)*pace }
	for i := range replicas {
		s.add("plexsphere_background_leader", func(now time.Duration) (int, bool) {
			return map[bool]int{true: 1}[i == 0 || now >= replaced(i-1)], now < replaced(i)
		}, "deployment", "prod", "instance", i)
		const start = 5 * time.Second
		s.add("plexsphere_background_leader", func(now time.Duration) (int, bool) {
			return map[bool]int{true: 1}[i == 0 && now >= replaced(replicas-1)], now >= replaced(i)+start
		}, "deployment", "prod", "instance", replicas+i)
	}
	s.addExporter("prod", always, always)
	s.expect(finished, fmt.Sprintf(`count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[%s]))`, finished))
	s.expect(finished, fmt.Sprintf("avg_over_time(background_leader:exactly_one:bool[%s])", finished),
		`{deployment="prod"} 1`)
	return s
}
