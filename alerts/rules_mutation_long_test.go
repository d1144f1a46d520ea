//go:build long

package alerts_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// The promtool tests of an alert detect every change of a comparison, label list, duration or line of its rule.
//
// Ranges and the steps of subqueries have slack on purpose, because they must fit scrapes every 5 to 60 seconds. So no
// mutant has a longer range or another step.
//
// All mutants of an alert are in one rule file under different names, and each test checks all of them. Running
// promtool once per mutant would take minutes.
func TestLoadPromtoolTestsDetectEveryMutant(t *testing.T) {
	t.Parallel()
	for _, rule := range joined(shippedRules(t)) {
		t.Run(rule.Alert, func(t *testing.T) {
			t.Parallel()
			all := append([]mutant{{"no change", rule}}, mutants(t, rule)...)
			reasons := equivalentMutants()[rule.Alert]
			survivors := survivors(t, rule.Alert, all, 1+len(reasons))
			if !survivors[0] {
				t.Fatal("the tests fail for the unchanged rule")
			}
			for i, mutant := range all[1:] {
				reason, excused := reasons[mutant.name]
				delete(reasons, mutant.name)
				switch survived := survivors[i+1]; {
				case survived && !excused:
					t.Errorf("no promtool test detects that %s, in\n%s", mutant.name, mutant.rule.Expr)
				case !survived && excused:
					t.Errorf("a test detects that %s, although %s", mutant.name, reason)
				}
			}
			for name := range reasons {
				t.Errorf("mutant %q does not exist", name)
			}
		})
	}
}

// survivors returns the indexes of the mutants that no promtool test of the alert detects. This many are
// expected.
func survivors(t *testing.T, alert string, mutants []mutant, expected int) map[int]bool {
	t.Helper()
	alive := map[int]bool{}
	for i := range mutants {
		alive[i] = true
	}
	named := regexp.MustCompile(alert + `__(\d+)\b`)
	removeDetected := func(out string) {
		for _, match := range named.FindAllStringSubmatch(out, -1) {
			i, err := strconv.Atoi(match[1])
			if err != nil {
				t.Fatal(err)
			}
			if i == 0 && alive[0] {
				t.Errorf("without a change:\n%.3000s", out)
			}
			delete(alive, i)
		}
	}

	dir := t.TempDir()
	if out, err := rig.Promtool(t, "check", "rules", writeMutants(t, dir, mutants, alive, true)); err != nil {
		removeDetected(out)
	}

	// A test ends early if a rule cannot be evaluated. So a failed suite runs again if too many mutants are left.
	suites := smallSuites(t, alert)
	for i, firstRuns := 0, len(suites); i < len(suites) && (i < firstRuns || len(alive) > expected); i++ {
		writeMutants(t, dir, mutants, alive, suites[i].readsTexts)
		out, err := rig.Promtool(t, "test", "rules", writeTests(t, dir, suites[i].content, alert, alive))
		if err == nil {
			continue
		}

		before := len(alive)
		removeDetected(out)
		if len(alive) == before {
			t.Fatalf("%v, but promtool names no mutant:\n%.2000s", err, out)
		}
		suites = append(suites, suites[i])
	}
	return alive
}

// smallSuite is a test file with one test.
type smallSuite struct {
	content    []byte
	readsTexts bool // it compares annotations
	cost       int  // only for sorting
}

// smallSuites splits the tests of the alert, so that later tests run without the mutants that earlier ones detected.
// The slow ones come last: those that read texts, and then those that look back for hours.
func smallSuites(t *testing.T, alert string) (suites []smallSuite) {
	t.Helper()
	for _, file := range testFiles(t, alert) {
		var suite map[string]any
		if err := yaml.Unmarshal([]byte(readFile(t, file)), &suite); err != nil {
			t.Fatal(err)
		}

		for _, test := range suite["tests"].([]any) {
			suite["tests"] = []any{test}
			content, err := yaml.Marshal(suite)
			if err != nil {
				t.Fatal(err)
			}

			small := smallSuite{content: content, readsTexts: test.(map[string]any)["alert_rule_test"] != nil}
			switch {
			case strings.Contains(file, ".lookback."):
				small.cost = 2
			case small.readsTexts:
				small.cost = 1
			}
			suites = append(suites, small)
		}
	}

	slices.SortStableFunc(suites, func(a, b smallSuite) int { return a.cost - b.cost })
	return suites
}

// testFiles returns the promtool test files of an alert.
func testFiles(tb testing.TB, alert string) []string {
	tb.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", alert+"*.test.yaml"))
	if err != nil || len(files) == 0 {
		tb.Fatalf("no promtool tests of %s: %v", alert, err)
	}
	// start with the file that detects most mutants
	slices.SortFunc(files, func(a, b string) int { return len(a) - len(b) })
	return files
}

func writeMutants(t *testing.T, dir string, mutants []mutant, alive map[int]bool, withTexts bool) string {
	t.Helper()
	alert := mutants[0].rule.Alert
	needed := rulesFor(t, alerts.Params{}, readFile(t, testFiles(t, alert)[0]))
	rules := slices.DeleteFunc(needed, func(r shippedRule) bool { return r.Alert == alert })
	for _, i := range slices.Sorted(maps.Keys(alive)) {
		rule := mutants[i].rule
		rule.Alert += "__" + strconv.Itoa(i)
		rule.Expr = strings.ReplaceAll(rule.Expr, alert, rule.Alert)
		rule.Expr = strings.TrimSpace(rule.Expr) // yaml.v3 cannot write a multi-line text that begins with a space
		rules = append(rules, rule)
	}
	content := ruleFile(t, rules)
	if !withTexts {
		content = withoutTexts(t, content)
	}
	path := filepath.Join(dir, shipped)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// writeTests writes the test file with a copy of each expectation for each mutant.
func writeTests(t *testing.T, dir string, content []byte, alert string, alive map[int]bool) string {
	t.Helper()
	var suite map[string]any
	if err := yaml.Unmarshal(content, &suite); err != nil {
		t.Fatal(err)
	}
	suite["rule_files"] = []string{shipped}
	for _, test := range suite["tests"].([]any) {
		test := test.(map[string]any)
		for _, kind := range []string{"alert_rule_test", "promql_expr_test"} {
			expectations, _ := test[kind].([]any)
			var forAll []any
			for _, expectation := range expectations {
				for i := range alive {
					one := maps.Clone(expectation.(map[string]any))
					for _, field := range []string{"alertname", "expr"} {
						if text, ok := one[field].(string); ok {
							one[field] = strings.ReplaceAll(text, alert, fmt.Sprintf("%s__%d", alert, i))
						}
					}
					forAll = append(forAll, one)
				}
			}
			test[kind] = forAll
		}
	}
	content, err := yaml.Marshal(suite)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "test.yaml")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// mutant is a rule with one change.
type mutant struct {
	name string
	rule shippedRule
}

func mutants(t *testing.T, rule shippedRule) []mutant {
	t.Helper()
	var all []mutant
	rule.Expr = regexp.MustCompile(`(?m)^ *#.*\n`).ReplaceAllString(rule.Expr, "")
	for _, m := range mutations() {
		for n, at := range m.pattern.FindAllStringSubmatchIndex(rule.Expr, -1) {
			old := rule.Expr[at[2]:at[3]]
			for _, replacement := range m.replace(old) {
				changed := rule
				changed.Expr = rule.Expr[:at[2]] + replacement + rule.Expr[at[3]:]
				all = append(all, mutant{fmt.Sprintf("%s %d, %s, becomes %s", m.what, n+1, old, replacement), changed})
			}
		}
	}
	lines := strings.SplitAfter(strings.TrimSuffix(rule.Expr, "\n"), "\n")
	for i := range lines {
		changed := rule
		changed.Expr = strings.Join(slices.Delete(slices.Clone(lines), i, i+1), "")
		all = append(all, mutant{fmt.Sprintf("line %d is removed", i+1), changed})
	}
	if strings.Count(rule.Expr, "{") > 1 {
		changed := rule
		changed.Expr = regexp.MustCompile(`\{[^}]*\}`).ReplaceAllString(rule.Expr, "")
		all = append(all, mutant{"all matchers are removed", changed})
	}
	for _, by := range changes(t, rule.For) {
		changed := rule
		changed.For = by
		all = append(all, mutant{"for " + by, changed})
	}
	return all
}

// changes returns variants of a duration: zero, a minute less if that is more than zero, and a minute more.
func changes(t *testing.T, text string) (changed []string) {
	t.Helper()
	if text == "" {
		return nil
	}
	wait, err := time.ParseDuration(text)
	if err != nil {
		t.Fatal(err)
	}
	changed = []string{"0s"}
	for _, other := range []time.Duration{wait - time.Minute, wait + time.Minute} {
		if other > 0 {
			changed = append(changed, strconv.Itoa(int(other.Seconds()))+"s")
		}
	}
	return changed
}

// mutation replaces the first group of its pattern in an expression.
type mutation struct {
	what    string
	pattern *regexp.Regexp
	replace func(old string) []string
}

func mutations() []mutation {
	other := func(table map[string][]string) func(string) []string {
		return func(old string) []string { return table[old] }
	}
	return []mutation{
		{
			"comparison", regexp.MustCompile(`(?m)(?:^|\s)(==|>=?|<=?)(?:\s|$)`),
			other(map[string][]string{"==": {"!="}, ">": {">=", "<"}, "<": {"<=", ">"}, ">=": {">", "=="}, "<=": {"<", ">="}}),
		},
		{"operator", regexp.MustCompile(`(?m)\s(unless|and|or|-|\+|\*)\s`), other(map[string][]string{
			"unless": {"and"}, "and": {"unless", "or"}, "or": {"and", "unless"}, "-": {"+"}, "+": {"-"}, "*": {"+"},
		})},
		{"number", regexp.MustCompile(`(?m)(?:^|\s)(\d+(?:\.\d+)?)(?:\s|$)`), func(old string) []string {
			n, err := strconv.ParseFloat(old, 64)
			if err != nil {
				panic(err)
			}
			return []string{fmt.Sprint(n - 1), fmt.Sprint(n + 1)}
		}},
		{"labels", regexp.MustCompile(`by \(([^)]*)\)`), func(old string) []string {
			labels := strings.Split(old, ", ")
			var fewer []string
			for i := range labels {
				fewer = append(fewer, strings.Join(slices.Delete(slices.Clone(labels), i, i+1), ", "))
			}
			return fewer
		}},
		{"matchers", regexp.MustCompile(`(\{[^}]*\})`), func(string) []string { return []string{""} }},
		{"range", regexp.MustCompile(`\[(\w+)[\]:]`), half},
	}
}

func half(old string) []string {
	d, err := time.ParseDuration(old)
	if err != nil {
		panic(err)
	}
	return []string{fmt.Sprintf("%dms", (d / 2).Milliseconds())}
}
