package alerts_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/alerts"
)

func tickerStories() []loopStory {
	return []loopStory{
		{
			name: "daily ticker is replaced every 20 hours", every: day, processes: leaders(0, 20*hour, 27*hour),
			alert: "Overdue", fires: span{25*hour + 20, 27 * hour},
		},
		{
			name: "handover skips a day", every: day,
			processes: []process{
				{lives: span{10, day + 5}, leads: span{10, day + 5}},
				{lives: span{0, 27 * hour}, leads: span{day + 5, 27 * hour}},
			},
			alert: "Overdue", fires: span{25*hour + 30, 27 * hour},
		},
		{
			name: "daily ticker always fails", every: day, fails: span{0, 2 * day}, processes: leaders(0, 26*hour),
			alert: "Failing", fires: span{day + 20, 26 * hour},
		},
		{
			name: "hourly ticker fails twice", every: hour, fails: span{0, 150}, processes: leaders(0, 200),
			alert: "Failing", fires: span{80, 180},
		},
		{
			name: "ticker is never started", every: 10, unstarted: true, processes: leaders(0, hour),
			alert: "Overdue", fires: span{30, hour},
		},
		{
			name: "ticker runs when the deployments stop", every: 15, processes: leaders(0, 14, 28, 42, 56, 90),
			alert: "Overdue", fires: span{50, 70},
		},
		{name: "ticker takes longer than its period", every: 1, takes: 12, processes: leaders(0, 90)},
		{name: "deployment delays an hourly ticker", every: hour, processes: leaders(0, 119, 200)},
		{name: "replica with the last success is gone", every: 3 * hour, processes: leaders(0, 190, 380)},
		{name: "ticker is removed", every: 10, processes: append(leaders(0, 15),
			process{lives: span{15, 90}, leads: span{15, 90}, removed: true})},
	}
}

func downtimeStories() []loopStory {
	night := append(leaders(0, 110), leaders(240, 420)...)
	return []loopStory{
		{name: "hourly ticker after planned downtime", every: hour, planned: span{110, 240}, processes: night},
		{name: "hourly ticker after an outage", every: hour, processes: night},
		{name: "planned downtime with a leader", every: 10, unstarted: true, planned: span{0, 50}, processes: leaders(0, 50)},
		{
			name: "ticker waits for its tick after planned downtime", every: 25, planned: span{5, 60},
			processes: append(leaders(0, 5), leaders(60, 90)...),
		},
		{name: "nobody leads", every: 10, processes: []process{{lives: span{0, hour}}}},
		{
			name: "planned downtime resets the timer", every: 3 * hour, planned: span{110, 240}, processes: night,
			alert: "Overdue", fires: span{325, 420},
		},
		{name: "Prometheus is down for hours", every: 3 * hour, blind: span{30, 270}, processes: leaders(0, 330)},
		{
			name: "nobody knows of a success whose replica was never scraped again", every: 3 * hour, blind: span{175, 195},
			processes: leaders(0, 190, 300), alert: "Overdue", fires: span{260, 300},
		},
		{
			name: "Prometheus remembers across a restart", every: 3 * hour, blind: span{120, 140},
			processes: leaders(0, 110, 280), alert: "Overdue", fires: span{260, 280},
		},
	}
}

func jobStories() []loopStory {
	const end = 100
	all := []loopStory{
		{name: "daily job always fails", fails: span{0, end}, alert: "Failing", fires: span{40, end}},
		{
			name: "job of 20 minutes always fails", takes: 20, timeout: 30, fails: span{0, end},
			alert: "Failing", fires: span{50, end},
		},
		{name: "retries succeed", fails: span{0, 28}},
		{name: "healthy job of 20 minutes", takes: 20, timeout: 30},
		{name: "new leader starts a long job at once", takes: 40, timeout: 45, processes: leaders(30, end)},
		{name: "row was unreadable before a long run", takes: 40, timeout: 45, rowFails: span{2, 10}},
		{name: "row is never readable", rowFails: span{0, end}, alert: "Failing", fires: span{20, end}},
		{
			name: "rollout before the due time cannot read the row", rowFails: span{10, end}, processes: leaders(0, 10, end),
			alert: "Failing", fires: span{30, end},
		},
		{name: "job is never started", unstarted: true, alert: "Overdue", fires: span{20, end}},
		{name: "job hangs", takes: day, alert: "Stalled", fires: span{40, end}},
		{
			name: "restarts cut each run short", takes: 14, processes: leaders(0, 30, 40, 50, 60, 70, 80, end),
			alert: "Overdue", fires: span{65, 94},
		},
		{
			name: "restarts cut each run short within its limit", takes: 40, timeout: 45,
			processes: leaders(0, 50, 80, 110, 140, 170), alert: "Overdue", fires: span{155, 170},
		},
		{name: "one rollout cuts a long run short", takes: 40, timeout: 45, processes: leaders(0, 57, 58, 59, 120)},
		{name: "job ignores its limit", takes: day, timeout: 30, alert: "Stalled", fires: span{75, end}},
	}
	for i := range all {
		all[i].every, all[i].firstDue = day, 20
		if all[i].processes == nil {
			all[i].processes = leaders(0, end)
		}
	}
	return all
}

// Work that does not happen fires one alert, without a break. Healthy work fires none.
func TestEachFaultOfALoopFiresOneAlert(t *testing.T) {
	t.Parallel()
	p := alerts.Params{EvaluationInterval: 5 * time.Minute, Selector: `deployment="prod"`}
	rules := rulesFor(t, p, "BackgroundLoopFailing BackgroundLoopOverdue BackgroundLoopStalled")
	for _, s := range slices.Concat(tickerStories(), downtimeStories(), jobStories()) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.check(t, rules)
		})
	}
}

// Stalled and Overdue mute each other. In a ruler that sees its alerts late, both can fire at once and then both end.
// Overdue has the shorter wait, so it returns and stays.
func TestAlertsThatMuteEachOtherDoNotStaySilent(t *testing.T) {
	t.Parallel()
	rules := rulesFor(t, alerts.Params{}, "BackgroundLoopStalled")
	for i, r := range rules {
		rules[i].Expr = regexp.MustCompile(`ALERTS\{alertname=~[^}]*\}`).ReplaceAllString(r.Expr, "$0 offset 5m")
	}
	s := loopStory{every: day, firstDue: 20, takes: day, processes: leaders(0, 30, 42, 120)}
	s.run(t, rules, `
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 60m, exp_samples: [{value: 2}]}
      - expr: sum by (alertname) (count_over_time(ALERTS{alertstate="firing"}[44m]))
        eval_time: 115m
        exp_samples: [{labels: '{alertname="BackgroundLoopOverdue"}', value: 9}]`)
}

func (s loopStory) check(t *testing.T, rules []shippedRule) {
	t.Helper()
	rules = slices.Clone(rules)
	for i, r := range rules { // while Prometheus is down, no rule has a result
		rules[i].Expr = fmt.Sprintf("(%s) unless on () vector(time() / 60) >= %d < %d", r.Expr, s.blind[0], s.blind[1])
	}
	var checks strings.Builder
	for minute := 0; minute < s.end(); minute += 5 {
		alert, want := "", ""
		if s.fires.has(minute) {
			want = fmt.Sprintf(`{labels: '{alertname="BackgroundLoop%s"}', value: 1}`, s.alert)
		} else if (span{s.fires[0] - 10, s.fires[1] + 10}).has(minute) {
			alert = s.alert
		}
		fmt.Fprintf(&checks, `
      - expr: sum by (alertname) (ALERTS{alertstate="firing",alertname=~".+Loop.+",alertname!="BackgroundLoop%s"})
        eval_time: %dm
        exp_samples: [%s]`, alert, minute, want)
	}
	s.run(t, rules, checks.String())
}

func (s loopStory) run(t *testing.T, rules []shippedRule, checks string) {
	t.Helper()
	runTests(t, ruleFile(t, rules), `
rule_files: [`+shipped+`]
evaluation_interval: 5m
tests:
  - interval: 30s
    input_series:
`+s.series()+"    promql_expr_test:"+checks)
}
