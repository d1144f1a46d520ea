package prometheus3

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/common/model"
)

// outage is how long the deployments of [BenchmarkPages] have lacked a leader.
const outage = 10 * time.Minute

// leaderless has the series of deployments whose three replicas cannot log in, while the exporter can.
func leaderless(deployments int) testCase {
	c := testCase{Interval: model.Duration(scrape)}
	for n := range deployments {
		add := c.adder(fmt.Sprint("d", n), outage)
		for _, replica := range []string{"a", "b", "c"} {
			add(replica, "plexsphere_background_leader", "", 0, 0)
			add(replica, "plexsphere_background_leader_waiting", "", 0, 0)
			add(replica, "plexsphere_background_leader_failed_attempts_total", "", 0, 3)
		}

		add("x", "leader_lock_up", ofTarget, 1, 0)
		add("x", "leader_lock_database_in_recovery", ofTarget, 0, 0)
		add("x", "leader_exporter_poll_failures_total", ofTarget+`,reason="connect"`, 0, 0)
		add("x", "leader_lock_held", ofLock, 0, 0)
		add("x", "leader_lock_led", ofLock, 0, 0)
		add("x", "leader_lock_led_seconds_total", ofLock, 100, 0)
		add("x", "leader_lock_terms_total", ofLock, 1, 0)
		add("x", "leader_lock_timeline", ofTimeline, 1, 0)
	}

	return c
}

// BenchmarkPages evaluates the paging rules with their texts while 200 deployments lack a leader. It takes turns with
// the last release, and reports the ratio of the times.
func BenchmarkPages(b *testing.B) {
	const deployments = 200
	start := func(path string) *server {
		s := newServer(b, testFile{RuleFiles: []string{path}, EvaluationInterval: model.Duration(time.Minute)},
			leaderless(deployments))
		s.evaluate(b, model.Duration(outage/2))
		s.evaluate(b, model.Duration(outage))
		if firing := len(s.firing("BackgroundLeaderMissing")); firing != deployments {
			b.Fatalf("%s: %d alerts fire", path, firing)
		}

		return s
	}
	today := start(shippedRules)
	released := start(releasedRules)

	var now, before time.Duration
	for b.Loop() {
		now += today.evaluatePages(b)
		before += released.evaluatePages(b)
	}

	b.ReportMetric(1000*now.Seconds()/float64(b.N), "ms/evaluation")
	b.ReportMetric(now.Seconds()/before.Seconds(), "today/released")
}

func (s *server) evaluatePages(b *testing.B) time.Duration {
	begin := time.Now()
	for _, rule := range s.pages() {
		if _, err := rule.Eval(b.Context(), 0, timeOf(model.Duration(outage)), s.query, nil, 0); err != nil {
			b.Fatal(err)
		}
	}

	return time.Since(begin)
}

// healthy has the series that the paging rules read, of deployments with three replicas and an exporter.
func healthy(deployments int, length time.Duration) testCase {
	const leader, now = "plexsphere_background_leader", int(scrape / time.Second)

	c := testCase{Interval: model.Duration(scrape)}
	for n := range deployments {
		add := c.adder(fmt.Sprint("d", n), length)
		for i, replica := range []string{"a", "b", "c"} {
			leads := i / 2
			add(replica, leader, "", leads, 0)
			add(replica, leader+"_term_start_timestamp_seconds", `ago="0"`, 100*i-300, 0)
			add(replica, leader+"_term_end_timestamp_seconds", `ago="0"`, 100*i-200, leads*now)
		}

		add("x", "leader_lock_up", ofTarget, 1, 0)
		add("x", "leader_lock_database_in_recovery", ofTarget, 0, 0)
		add("x", "leader_lock_held", ofLock, 1, 0)
		add("x", "leader_lock_led", ofLock, 1, 0)
		add("x", "leader_lock_terms_total", ofLock, 1, 0)
		add("x", "leader_lock_term_age_seconds", ofLock, 100, now)
		add("x", "leader_lock_led_seconds_total", ofLock, 100, now)
		add("x", "leader_lock_timeline", ofTimeline, 1, 0)
	}

	return c
}

// BenchmarkHealthyPages reports how many samples the paging rules load for 200 healthy deployments, as a ratio to the
// last release.
func BenchmarkHealthyPages(b *testing.B) {
	const length = 6 * time.Hour
	samples := func(path string) (sum float64) {
		s := newServer(b, testFile{RuleFiles: []string{path}, EvaluationInterval: model.Duration(time.Minute)},
			healthy(200, length))
		s.store(b, model.Duration(length))
		for _, rule := range s.pages() {
			sum += s.samplesOf(b, rule.Query().String(), length)
		}

		return sum
	}

	var today, released float64
	for b.Loop() {
		today = samples(shippedRules)
		released = samples(releasedRules)
	}

	b.ReportMetric(today, "samples")
	b.ReportMetric(today/released, "today/released")
}
