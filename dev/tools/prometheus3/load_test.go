package prometheus3

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
)

const (
	scrape  = 15 * time.Second
	history = 27 * time.Hour // more than any rule reads
)

// The labels of the exporter's series.
const (
	ofTarget   = `target="main"`
	ofLock     = ofTarget + `,datname="app",lock="background-leader"`
	ofTimeline = ofLock + `,system_identifier="7",server_addr="10.0.0.1:5432"`
)

// adder returns a function that adds a series of the deployment. Its value rises by step with each scrape.
func (c *testCase) adder(deployment string, length time.Duration) func(instance, name, labels string, first, step int) {
	return func(instance, name, labels string, first, step int) {
		c.Input = append(c.Input, struct{ Series, Values string }{
			fmt.Sprintf(`%s{deployment=%q,instance=%q,%s}`, name, deployment, instance, labels),
			fmt.Sprintf("%d+%dx%d", first, step, length/scrape),
		})
	}
}

// deployment is a large one, with 17 loops and 20 jobs.
func deployment() testCase { return deploymentWith(17, 20) }

// deploymentWith has the series that the rules read, of 3 replicas with their loops and of an exporter with its jobs.
// Each replica has led before, and each loop has succeeded on it.
func deploymentWith(loops, jobs int) testCase {
	c := testCase{Interval: model.Duration(scrape)}
	add := c.adder("prod", history)
	const leader, loop, now = "plexsphere_background_leader", "plexsphere_background_loop_", int(scrape / time.Second)
	for i, replica := range []string{"a", "b", "c"} {
		leads := i / 2
		add(replica, leader, "", leads, 0)
		add(replica, leader+"_failed_attempts_total", "", 0, 0)
		add(replica, leader+"_clock_timestamp_seconds", "", 0, now)
		add(replica, leader+"_joined_timestamp_seconds", "", -400, 0)
		add(replica, leader+"_term_start_timestamp_seconds", `ago="0"`, 100*i-300, 0)
		add(replica, leader+"_term_end_timestamp_seconds", `ago="0"`, 100*i-200, leads*now)
		for n := range loops {
			name := fmt.Sprintf(`loop="%d"`, n)
			add(replica, loop+"ticks_total", name+`,result="ok"`, 1, leads)
			for _, result := range []string{"error", "panic", "lost"} {
				add(replica, loop+"ticks_total", fmt.Sprintf("%s,result=%q", name, result), 0, 0)
			}
			add(replica, loop+"running", name, 0, 0)
			add(replica, loop+"consecutive_failures", name, 0, 0)
			add(replica, loop+"interval_seconds", name, now, 0)
			add(replica, loop+"timeout_seconds", name, now, 0)
			add(replica, loop+"due_timestamp_seconds", name, now, now)
			add(replica, loop+"pass_start_timestamp_seconds", name, 0, leads*now)
			add(replica, loop+"last_success_timestamp_seconds", name, 0, leads*now)
			add(replica, "plexsphere_worker_restarts_total", fmt.Sprintf(`worker="%d"`, n), 0, 0)
			add(replica, "plexsphere_worker_exhausted", fmt.Sprintf(`worker="%d"`, n), 0, 0)
		}
	}
	add("x", "leader_lock_up", ofTarget, 1, 0)
	add("x", "leader_lock_database_in_recovery", ofTarget, 0, 0)
	add("x", "leader_exporter_history_last_save_successful", "", 1, 0)
	add("x", "leader_lock_term_age_seconds", ofLock, 100, now)
	add("x", "leader_lock_led_seconds_total", ofLock, 100, now)
	add("x", "leader_lock_timeline", ofTimeline, 1, 0)
	for _, name := range []string{"held", "led", "terms_total", "holder_info", "holder_heartbeat_age_seconds"} {
		add("x", "leader_lock_"+name, ofLock, 1, 0)
	}
	for _, name := range []string{"foreign_holder", "gaps_total", "last_gap_seconds", "last_gap_end_timestamp_seconds"} {
		add("x", "leader_lock_"+name, ofLock, 0, 0)
	}
	const schema = `target="main",datname="app",schemaname="public"`
	add("x", "leader_jobs_attempts_readable", schema, 1, 0)
	for n := range jobs {
		add("x", "leader_job_state", fmt.Sprintf(`%s,lock="background-leader",loop="%d",verdict="ok"`, schema, n), 1, 0)
	}
	return c
}

// BenchmarkRules reports what each rule file costs per minute, with each group at its own interval. The samples are
// the engine's statistic "total queryable samples".
func BenchmarkRules(b *testing.B) {
	for name, path := range map[string]string{
		"today":    shippedRules,
		"released": releasedRules,
	} {
		b.Run(name, func(b *testing.B) {
			s := newServer(b, testFile{RuleFiles: []string{path}, EvaluationInterval: model.Duration(time.Minute)}, deployment())
			for now := history - time.Minute; now <= history; now += scrape { // for the recorded series
				s.evaluate(b, model.Duration(now))
			}
			var samples, took float64
			for b.Loop() {
				for _, group := range s.groups {
					perMinute := float64(time.Minute) / float64(group.Interval())
					for _, rule := range group.Rules() {
						begin := time.Now()
						samples += perMinute * s.samplesOf(b, rule.Query().String(), history)
						took += perMinute * time.Since(begin).Seconds()
					}
				}
			}
			b.ReportMetric(samples/float64(b.N), "samples/min")
			b.ReportMetric(1000*took/float64(b.N), "query-ms/min")
		})
	}
}

func (s *server) samplesOf(b *testing.B, expr string, at time.Duration) float64 {
	query, err := s.engine.NewInstantQuery(b.Context(), s.input.Storage(), nil, expr, timeOf(model.Duration(at)))
	if err != nil {
		b.Fatal(err)
	}
	defer query.Close()
	if err := query.Exec(b.Context()).Err; err != nil {
		b.Fatal(err)
	}
	if testing.Verbose() {
		b.Logf("%8d %+v %.60s", query.Stats().Samples.TotalSamples, query.Stats().Samples.SamplesRead, expr)
	}
	return float64(query.Stats().Samples.TotalSamples)
}

// withoutLeader changes the end of a deployment: during the [outage], the lock is free, and no replica can log in.
func withoutLeader(b *testing.B, c testCase) testCase {
	const before, after = int((history - outage) / scrape), int(outage / scrape)

	c.Input = slices.Clone(c.Input)
	for i, input := range c.Input {
		var first, step int
		if _, err := fmt.Sscanf(input.Values, "%d+%dx", &first, &step); err != nil {
			b.Fatal(err)
		}

		end := fmt.Sprintf("%dx%d", first+before*step, after)
		switch name, _, _ := strings.Cut(strings.TrimPrefix(input.Series, "plexsphere_background_"), "{"); name {
		case "leader_clock_timestamp_seconds":
			continue
		case "leader", "leader_lock_held", "leader_lock_led":
			end = fmt.Sprint("0x", after)
		case "leader_failed_attempts_total":
			end = fmt.Sprint("0+3x", after)
		case "leader_lock_holder_info", "leader_lock_holder_heartbeat_age_seconds", "leader_lock_term_age_seconds":
			end = "stale"
		}
		c.Input[i].Values = fmt.Sprintf("%d+%dx%d %s", first, step, before, end)
	}

	return c
}

// BenchmarkDeployments reports the whole CPU time of the shipped rules for many deployments: that of the expressions,
// of the alerts' texts, and of storing the results.
func BenchmarkDeployments(b *testing.B) {
	one := deploymentWith(5, 5)
	for _, size := range []int{1, 100, 1000} {
		b.Run(fmt.Sprint(size, "/healthy"), func(b *testing.B) { measureCopies(b, one, size, 0) })
		b.Run(fmt.Sprint(size, "/leaderless"), func(b *testing.B) { measureCopies(b, withoutLeader(b, one), size, size) })
	}
}

func measureCopies(b *testing.B, one testCase, size, wantPages int) {
	s := newServer(b, testFile{RuleFiles: []string{shippedRules}, EvaluationInterval: model.Duration(time.Minute)}, one)
	s.data.Queryable = copies(s.input.Storage(), size)

	// The storage checks each sample of a series's last transaction for every chunk that it reads, so that must be small.
	for now := history - outage; now <= history; now += scrape {
		s.store(b, model.Duration(now))
	}

	paging := s.groups[0]
	evaluateGroup(b, paging, model.Duration(history-outage/2)) // the wait begins

	var perMinute, pages float64
	for b.Loop() {
		for _, group := range s.groups {
			took := cpuTime(b, func() { evaluateGroup(b, group, model.Duration(history)) }).Seconds()
			perMinute += took / group.Interval().Minutes()
			if group == paging {
				pages += took
			}
		}
	}

	if got := len(s.firing("BackgroundLeaderMissing")); got != wantPages {
		b.Fatalf("%d pages, want %d", got, wantPages)
	}
	b.ReportMetric(1000*perMinute/float64(b.N), "cpu-ms/min")
	b.ReportMetric(1000*pages/float64(b.N), "paging-cpu-ms/evaluation")
}
