//go:build long

package alerts_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// story is a world, and the alerts that it must cause. Any other alert fails the test. The name of the page for a
// missing leader is followed by its election and its database, as in missing + "shop".
type story struct {
	name string
	world
	must   map[string]span // fires all the time in this span
	once   []string        // fires at some time
	may    []string
	ended  map[string]int // does not fire at this time
	over   int            // no alert fires at this time, unless it is 0
	opens  int            // at most so many tickets, unless it is 0
	length int            // of the episode that the alert in must reports; the exporter may say a second less
}

// ruler says how the rules run.
type ruler struct {
	alerts.Params
	evaluation int
	only       string        // the alerts to load; empty means all
	instead    []shippedRule // the rules to load instead
	stateless  bool          // without recording rules, and as if the ruler did not see ALERTS
}

// allAlerts is the value of ruler.only that leaves out just the recording rules. A story of a lasting fault needs at
// least these, or it would miss a false ticket beside the right alert.
func allAlerts(t *testing.T) (names string) {
	t.Helper()
	for _, rule := range shippedRules(t) {
		names += rule.Alert
	}
	return names
}

// checks compare the alerts with the series story_must and story_may. They run after the other rules.
const checks = `
groups:
  - name: story
    rules:
      - record: story:firing
        expr: |
          ALERTS{alertstate="firing",alertname!="BackgroundLeaderMissing"} or label_join(
            ALERTS{alertstate="firing",alertname="BackgroundLeaderMissing"},
            "alertname", "", "alertname", "election", "datname")
      - record: story:silent_at
        expr: time() * (story_must == 1) unless on (deployment, alertname) story:firing
      - record: story:fired_at
        expr: time() * story:firing unless on (deployment, alertname) last_over_time(story_may[1d])
`

// engine3 is the test binary of dev/tools/prometheus3. If it is set, the stories run on it, with each group at its own
// interval. Otherwise promtool evaluates all groups at the interval of the ruler.
const engine3 = "LEADER_EXPORTER_PROMETHEUS_3"

// tell runs the stories until the end, each as a deployment of its own. The phases of the scrapes are random, but the
// same in each run.
func (r ruler) tell(t *testing.T, end int, stories []story) {
	t.Helper()
	rules := mustRules(t, r.Params)
	if r.only != "" {
		rules = ruleFile(t, rulesFor(t, r.Params, r.only))
	}
	if r.instead != nil {
		rules = ruleFile(t, r.instead)
	}
	if r.stateless {
		rules, _, _ = strings.Cut(strings.ReplaceAll(rules, "ALERTS{", "absent_alerts{"), "  # Series for the dashboards")
		if strings.Contains(rules, "record:") {
			t.Fatal("a recording rule is left")
		}
	}
	rules = withoutTexts(t, rules)
	evaluation, order := r.evaluation, ""
	for _, group := range slices.Concat(parseGroups(t, rules), parseGroups(t, checks)) {
		order += group.Name + ","
	}
	if os.Getenv(engine3) != "" && r.only == "" {
		evaluation = 15
	}
	tests := fmt.Sprintf("rule_files: [%s, checks.yaml]\nevaluation_interval: %ds\ngroup_eval_order: [%s]\ntests:\n",
		shipped, evaluation, order)
	const together = 7 // promtool refuses a query that holds more than 10,000 samples
	for some := range slices.Chunk(stories, together) {
		tests += r.testCase(t, end, some)
	}
	runOnEngine(t, map[string]string{shipped: rules, "checks.yaml": checks, "test.yaml": tests})
}

// runOnEngine saves the files, and runs test.yaml with promtool or [engine3].
func runOnEngine(t *testing.T, files map[string]string) {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	args := []string{"promtool", "test", "rules", filepath.Join(dir, "test.yaml")}
	if binary := os.Getenv(engine3); binary != "" {
		args = []string{binary, "-test.run=TestRulesPass", "-test.parallel=1", "-own-intervals", "-files=" + args[3]}
	}
	if out, err := rig.Tool(t, args[0], args[1:]...); err != nil {
		t.Errorf("%v\n%.6000s", err, out)
	}
}

// withoutTexts removes the annotations from a rule file. They run queries for each active alert in each evaluation,
// which takes longer than the rule itself.
func withoutTexts(t *testing.T, rules string) string {
	t.Helper()
	groups := parseGroups(t, rules)
	for _, group := range groups {
		for i := range group.Rules {
			group.Rules[i].Annotations = nil
		}
	}

	content, err := yaml.Marshal(shippedFile{groups})
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func (r ruler) testCase(t *testing.T, end int, stories []story) string {
	t.Helper()
	all, queries := recording{}, ""
	expectNothing := func(at int, expr string) {
		queries += fmt.Sprintf("      - {eval_time: %ds, exp_samples: [], expr: %q}\n", at, expr)
	}
	for _, s := range stories {
		s.scrapeLock = cmp.Or(s.scrapeLock, s.scrape)
		s.record(all, s.name, end, randomFor(s.name))
		labels := func(alert string) string { return fmt.Sprintf("{deployment=%q,alertname=%q}", s.name, alert) }
		for _, alert := range s.once {
			expectNothing(end, "absent(count_over_time(story:firing"+labels(alert)+"[1d]))")
		}
		for _, alert := range slices.Concat(s.once, s.may) {
			all.set("story_may"+labels(alert), 0, 1)
		}
		firing := fmt.Sprintf(`ALERTS{deployment=%q,alertstate="firing"}`, s.name)
		if s.exporterIs == unscraped { // the ticket that says so is right, but no part of the fault
			all.set("story_may"+labels(exporterDown), 0, 1)
			firing = fmt.Sprintf(`ALERTS{deployment=%q,alertstate="firing",alertname!=%q}`, s.name, exporterDown)
		}
		if s.over > 0 {
			expectNothing(s.over, firing)
		}
		for alert, at := range s.ended {
			expectNothing(at, "story:firing"+labels(alert))
		}
		if s.opens > 0 {
			expectNothing(end, fmt.Sprintf("sum(count_over_time((%[1]s unless %[1]s offset %[2]ds)[%[3]ds:%[2]ds])) > %[4]d",
				firing, r.evaluation, end, s.opens))
		}
		for alert, during := range s.must {
			if during[0]+r.evaluation > min(end, during[1]) {
				t.Fatalf("%s: no evaluation lies in %v", s.name, during)
			}
			all.set("story_may"+labels(alert), 0, 1)
			for now := during[0]; now < min(end, during[1]); now += minute {
				all.set("story_must"+labels(alert), now, 1)
			}
			all.set("story_must"+labels(alert), min(end, during[1]), 0)
			if s.length > 0 {
				rules := parseRules(t, mustRules(t, r.Params))
				expr := rules[slices.IndexFunc(rules, func(r shippedRule) bool { return r.Alert == alert })].Expr
				expectNothing(during[0], fmt.Sprintf("(%s) != %d != %d and on (deployment) story_must%s",
					expr, s.length, s.length-1, labels(alert)))
			}
		}
	}
	expectNothing(end, "min_over_time(story:silent_at[1d])")
	expectNothing(end, "min_over_time(story:fired_at[1d])")
	return "  - interval: 1s\n    input_series:\n" + all.String() + "    promql_expr_test:\n" + queries
}

func randomFor(name string) *rand.Rand {
	var seed [32]byte
	for i := range len(name) {
		seed[i%len(seed)] += name[i] * byte(1+i/len(seed))
	}
	return rand.New(rand.NewChaCha8(seed))
}

// atEachInterval runs the test for the scrape intervals that the shipped file covers. With -short, the two engines
// share them. Both take 60 seconds, which leaves the fewest samples in a range.
func atEachInterval(t *testing.T, test func(t *testing.T, interval int)) {
	t.Parallel()
	intervals := []int{5, 15, 30, 60}
	switch {
	case testing.Short() && os.Getenv(engine3) != "":
		intervals = []int{5, 30, 60}
	case testing.Short():
		intervals = []int{15, 60}
	}

	for _, interval := range intervals {
		t.Run(fmt.Sprint(interval, "s"), func(t *testing.T) {
			t.Parallel()
			test(t, interval)
		})
	}
}

// rounds is the number of random phases to try.
func rounds(short, all int) int {
	if testing.Short() {
		return short
	}
	return all
}
