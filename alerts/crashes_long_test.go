//go:build long

package alerts_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/alerts"
)

// crashes simulates two replicas second by second. From begins to ends, a job kills each leader.
type crashes struct {
	after     int  // seconds from the start of a term to the crash
	backOff   bool // restart like Kubernetes, instead of after a second
	scrape    int
	witnesses string // any of "exporter", "gauge" and "terms"
	run       uint64
}

// play adds the series of the deployment. Each target is scraped at a phase of its own.
func (c crashes) play(s *scenario) {
	random := rand.New(rand.NewPCG(c.run, uint64(c.after)))
	phases := []int{random.IntN(c.scrape), random.IntN(c.scrape), random.IntN(c.scrape)}
	upSince, delay := []int{0, 1 + random.IntN(4)}, []int{0, 0}
	leader, since, terms := -1, 0, 0
	values, next := make(map[string]string), make(map[string]int)
	for now := range int(finished.Seconds()) {
		if at := time.Duration(now) * time.Second; leader >= 0 && at >= begins && at < ends && now-since >= c.after {
			if upSince[leader] = now + 1 + delay[leader]; c.backOff {
				delay[leader] = min(300, max(10, 2*delay[leader])) + random.IntN(3)
			}
			leader = -1
		}
		sample := func(target int, witness, name, labels string, value int, exists bool) {
			if now%c.scrape == phases[target] && strings.Contains(c.witnesses, witness) {
				series := fmt.Sprintf(`%s{deployment="%+v",instance="%d",%s}`, name, c, target, labels)
				if now > next[series] {
					values[series] += fmt.Sprintf("_x%d ", now-next[series])
				}
				values[series] += map[bool]string{true: fmt.Sprint(value, " "), false: "stale "}[exists]
				next[series] = now + 1
			}
		}
		one := map[bool]int{true: 1}
		const gauge, lock, exporter = "plexsphere_background_leader", `lock="background-leader"`, 2
		for i, up := range upSince {
			if leader < 0 && now >= up && (now-up)%5 == 0 {
				leader, since, terms = i, now, terms+1
			}
			sample(i, "gauge", gauge, "", one[leader == i], now >= up)
			sample(i, "terms", gauge+"_term_start_timestamp_seconds", `ago="0"`, since, leader == i)
			sample(i, "terms", gauge+"_term_end_timestamp_seconds", `ago="0"`, now, leader == i)
			sample(exporter, "exporter", "leader_lock_holder_info", fmt.Sprintf(`%s,application_name="%d"`, lock, i), 1,
				leader == i)
		}
		sample(exporter, "exporter", "leader_lock_held", lock, one[leader >= 0], true)
		sample(exporter, "exporter", "leader_lock_led", lock, one[leader >= 0], true)
		sample(exporter, "exporter", "leader_lock_terms_total", lock, terms, true)
		sample(exporter, "exporter", "leader_lock_term_age_seconds", lock, now-since, leader >= 0)
	}
	for series, samples := range values {
		fmt.Fprintf(&s.series, "      - {series: '%s', values: '%s'}\n", series, samples)
	}
}

// The page comes within ten minutes, including the group_wait of Alertmanager, and is the only one.
func TestLongCrashingLeadersPageOnce(t *testing.T) {
	t.Parallel()
	rows := []crashes{
		{after: 3}, {after: 30}, {after: 3, backOff: true}, {after: 10, backOff: true}, {after: 30, backOff: true},
	}
	for _, interval := range []time.Duration{15 * time.Second, 30 * time.Second} {
		var tests strings.Builder
		fmt.Fprintf(&tests, "rule_files: [%s]\nevaluation_interval: %v\ntests:\n", shipped, interval)
		for _, c := range rows {
			s := &scenario{}
			c.scrape = int(interval.Seconds())
			for _, c.witnesses = range []string{"exporter gauge terms", "exporter gauge", "exporter", "gauge terms"} {
				for c.run = range 5 {
					c.play(s)
				}
			}
			const firing, page = `ALERTS{alertstate="firing"}`, `ALERTS{alertstate="firing",alertname="BackgroundLeaderMissing"}`
			s.expect(begins, "count_over_time("+firing+"[1h])")
			s.expect(begins+570*time.Second, "count("+page+")", "{} 20")
			s.expect(ends, "count_over_time("+firing+"[1h]) unless "+page)
			s.expect(ends, fmt.Sprintf("count_over_time((%s unless %[1]s offset %v)[1h:%[2]v]) > 1", page, interval))
			s.expect(finished-interval, page+` and on (deployment) background_leader:term_age:seconds >= 120`)
			fmt.Fprintf(&tests, "  - name: '%+v'\n    interval: 1s\n    input_series:\n%s    promql_expr_test:\n%s",
				c, &s.series, &s.checks)
		}
		p := alerts.Params{ScrapeInterval: interval, EvaluationInterval: interval}
		runTests(t, ruleFile(t, rulesFor(t, p, pages)), tests.String())
	}
}
