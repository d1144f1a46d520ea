package alerts_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
)

// member is one of the three processes a, b and c in one minute.
type member struct {
	name                               string
	minute                             int
	works, hasWorked, holds, someWorks bool
}

func asGauge(is bool) string { return map[bool]string{false: "0", true: "1"}[is] }

type gauge = map[string]func(p member) string // by further labels

// These are the cases of "Does it keep the contract?" in docs/gauge.md. Each gauge goes through the same events.
func TestGaugesThatOnlyLookLikeOurs(t *testing.T) {
	t.Parallel()
	choose := func(yes, no string) func(member) string {
		return func(p member) string { return map[bool]string{true: yes, false: no}[p.works] }
	}
	alwaysSeveral := [5]string{"Multiple", "Multiple", "Multiple", "Multiple Missing", "Multiple"}
	for name, test := range map[string]struct {
		gauge gauge
		fires [5]string // for each event
	}{
		"ours":               {gauge{"": choose("1", "0")}, [5]string{3: "Missing", 4: "Multiple"}},
		"-1 on a standby":    {gauge{"": choose("1", "-1")}, [5]string{3: "Missing", 4: "Multiple"}},
		"only on the leader": {gauge{"": choose("1", "stale")}, [5]string{2: "Flapping", 3: "Missing", 4: "Multiple"}},
		"stays 1": {
			gauge{"": func(p member) string { return asGauge(p.hasWorked) }},
			[5]string{"", "Multiple", "Multiple", "Phantom", "Multiple"},
		},
		"only during a run": {
			gauge{"": func(p member) string { return asGauge(p.works && p.minute%6 == 0) }},
			[5]string{"Missing", "Missing", "Missing", "Missing", "Missing"},
		},
		"1 on standbys": {
			gauge{"": func(p member) string { return asGauge(!p.works) }},
			[5]string{"Multiple", "Multiple", "Multiple", "Multiple Phantom", "Multiple"},
		},
		"whether anybody leads": {gauge{"": func(p member) string { return asGauge(p.someWorks) }}, alwaysSeveral},
		"2 for the leader":      {gauge{"": choose("2", "0")}, alwaysSeveral},
		"a series for each role": {
			gauge{`,role="leader"`: choose("1", "0"), `,role="standby"`: choose("0", "1")},
			[5]string{"Multiple", "Multiple", "Multiple", "Multiple Phantom", "Multiple"},
		},
		"a series for each lock": {
			gauge{`,task="mail"`: choose("1", "0"), `,task="sweep"`: func(p member) string { return asGauge(p.name == "c") }},
			[5]string{"Multiple", "Multiple", "Multiple", "Multiple Phantom", "Multiple"},
		},
		"keeps its first value": { // The first leader says 1 until it is killed.
			gauge{"": func(p member) string {
				if p.name == "a" {
					return choose("1", "stale")(p)
				}
				return "0"
			}},
			[5]string{1: "Missing", 2: "Missing", 3: "Missing"},
		},
		"asks the database": {gauge{"": func(p member) string { return asGauge(p.holds) }}, [5]string{3: "Missing"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rules := rulesFor(t, alerts.Params{},
				"BackgroundLeaderMissing BackgroundLeaderMultiple BackgroundLeaderPhantom BackgroundLeaderFlapping")
			checkEvents(t, rules, test.gauge, ownExporter, test.fires)
		})
	}
}

// As "Use another exporter instead" in docs/comparison.md says. All the rules take part.
func TestSQLExporterPagesOnlyWithTheGauge(t *testing.T) {
	t.Parallel()
	rules := parseAllRules(t, mustRules(t, alerts.Params{}))
	ours := gauge{"": func(p member) string { return asGauge(p.works) }}

	checkEvents(t, rules, nil, sqlExporter, [5]string{})
	checkEvents(t, rules, ours, sqlExporter, [5]string{3: "Missing", 4: "Multiple"})
}

// lockSeries returns an exporter's values in one minute, by the beginning of each series. A free lock's holder is "-".
type lockSeries func(holder string, terms int) map[string]string

const lockLabel = `{lock="background-leader",`

func ownExporter(holder string, terms int) map[string]string {
	return map[string]string{
		"leader_lock_up{":                     "1",
		"leader_lock_held" + lockLabel:        asGauge(holder != "-"),
		"leader_lock_terms_total" + lockLabel: fmt.Sprint(terms),
	}
}

// sqlExporter has the three metrics of deploy/exporters.
func sqlExporter(holder string, _ int) map[string]string {
	const target = `job="sql",instance="sql",target="default",`
	const lock = lockLabel + target + `datname="app",`
	values := map[string]string{"leader_lock_up{" + target: "1", "leader_lock_held" + lock: asGauge(holder != "-")}
	for _, name := range []string{"a", "b", "c"} {
		series := fmt.Sprintf(`leader_lock_holder_info%sapplication_name=%q,client_addr="::1",usename="app",`, lock, name)
		values[series] = map[bool]string{true: "1", false: "stale"}[name == holder]
	}
	return values
}

// checkEvents checks which alerts fire in each of five events.
func checkEvents(t *testing.T, rules []shippedRule, gauge gauge, exporter lockSeries, fires [5]string) {
	t.Helper()
	// Who works in each minute. The last one named holds the lock.
	events := [5]struct{ name, workers string }{
		{"healthy", "a a a a a a a a a a a a"},
		{"takeover", "a a a a b b b b b b b b"},
		{"rollout", "a a a a b b c c a a a a"},
		{"none", "a a a a - - - - - - - -"},
		{"two", "a a a a ab ab ab ab ab ab ab ab"},
	}

	var input, want string
	for i, event := range events {
		input += seriesOfEvent(event.name, strings.Fields(event.workers), gauge, exporter)
		for alert := range strings.FieldsSeq(fires[i]) {
			want += fmt.Sprintf(`{labels: '{deployment=%q,alertname="BackgroundLeader%s"}', value: 1},`, event.name, alert)
		}
	}
	runTests(t, ruleFile(t, rules),
		"rule_files: ["+shipped+"]\ntests:\n  - interval: 1m\n    input_series:\n"+input+`    promql_expr_test:
      - expr: group by (deployment, alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 11m
        exp_samples: [`+want+"]")
}

// seriesOfEvent returns the gauge of each process, and what the exporter says.
func seriesOfEvent(deployment string, minutes []string, gauge gauge, exporter lockSeries) (input string) {
	values, terms, holder := map[string]string{}, 0, ""
	for minute, workers := range minutes {
		if next := workers[len(workers)-1:]; next != holder && next != "-" {
			terms, holder = terms+1, next
		}
		for series, value := range exporter(workers[len(workers)-1:], terms) {
			values[series] += " " + value
		}
		for _, name := range []string{"a", "b", "c"} {
			p := member{
				name: name, minute: minute, works: strings.Contains(workers, name), holds: strings.HasSuffix(workers, name),
				hasWorked: strings.Contains(strings.Join(minutes[:minute+1], ""), name), someWorks: workers != "-",
			}
			for labels, value := range gauge {
				values[fmt.Sprintf("plexsphere_background_leader{instance=%q%s,", name, labels)] += " " + value(p)
			}
		}
	}
	for series, text := range values {
		input += fmt.Sprintf("      - {series: '%sdeployment=%q}', values: %s}\n", series, deployment, text)
	}
	return input
}
