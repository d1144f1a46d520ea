package alerts_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

const shipped = "background-leader.rules.yaml"

// shippedRule has the fields of an alert rule that the tests read.
type shippedRule struct {
	Alert       string            `yaml:"alert,omitempty"`
	Record      string            `yaml:"record,omitempty"`
	Expr        string            `yaml:"expr"`
	For         string            `yaml:"for,omitempty"`
	Labels      map[string]string `yaml:"labels"`
	Annotations map[string]string `yaml:"annotations,omitempty"`
}

type shippedFile struct {
	Groups []shippedGroup `yaml:"groups"`
}

type shippedGroup struct {
	Name     string        `yaml:"name"`
	Interval string        `yaml:"interval,omitempty"`
	Rules    []shippedRule `yaml:"rules"`
}

func shippedRules(tb testing.TB) []shippedRule {
	tb.Helper()
	return parseRules(tb, mustRules(tb, alerts.Params{}))
}

// joined makes one rule of those with the same name, as in Grafana's format. It has the labels of the first.
func joined(rules []shippedRule) (all []shippedRule) {
	for _, rule := range rules {
		if last := len(all) - 1; last >= 0 && rule.Alert != "" && all[last].Alert == rule.Alert {
			all[last].Expr += "or\n" + rule.Expr
		} else {
			all = append(all, rule)
		}
	}
	return all
}

// parseRules returns the alerts of a rule file.
func parseRules(tb testing.TB, content string) []shippedRule {
	tb.Helper()
	return slices.DeleteFunc(parseAllRules(tb, content), func(r shippedRule) bool { return r.Alert == "" })
}

// rulesFor returns the rules that the text names, and those that they need. promtool is much faster without the others.
func rulesFor(tb testing.TB, p alerts.Params, text string) (needed []shippedRule) {
	tb.Helper()
	all := parseAllRules(tb, mustRules(tb, p))
	for before := -1; before < len(needed); {
		before = len(needed)
		needed = slices.DeleteFunc(slices.Clone(all), func(r shippedRule) bool {
			return !strings.Contains(text, r.Alert+r.Record)
		})
		for _, rule := range needed {
			text += rule.Expr
		}
	}
	return needed
}

func ruleFile(tb testing.TB, rules []shippedRule) string {
	tb.Helper()
	content, err := yaml.Marshal(shippedFile{[]shippedGroup{{Name: "test", Rules: rules}}})
	if err != nil {
		tb.Fatal(err)
	}
	return string(content)
}

// runTests runs promtool tests on these rules, whatever rule file they name.
func runTests(t *testing.T, rules, tests string) {
	t.Helper()
	dir := t.TempDir()
	tests = strings.Replace(tests, "../../deploy/prometheus/", "", 1)
	for name, content := range map[string]string{shipped: rules, "test.yaml": tests} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := rig.Promtool(t, "test", "rules", filepath.Join(dir, "test.yaml")); err != nil {
		t.Errorf("%v\n%.5000s", err, out)
	}
}

func readFile(tb testing.TB, path string) string {
	tb.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	return string(content)
}

func parseGroups(tb testing.TB, content string) []shippedGroup {
	tb.Helper()
	var file shippedFile
	if err := yaml.Unmarshal([]byte(content), &file); err != nil {
		tb.Fatal(err)
	}
	return file.Groups
}

func parseAllRules(tb testing.TB, content string) (all []shippedRule) {
	tb.Helper()
	for _, group := range parseGroups(tb, content) {
		all = append(all, group.Rules...)
	}
	return all
}

// This also detects misspelled names such as $label.
func TestRulesAreValid(t *testing.T) {
	t.Parallel()
	if out, err := rig.Promtool(t, "check", "rules", "--lint=all", "--lint-fatal",
		"../deploy/prometheus/"+shipped); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestPromtoolTestsPass(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/*.test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".test.yaml"), func(t *testing.T) {
			t.Parallel()
			tests := readFile(t, file)
			runTests(t, ruleFile(t, rulesFor(t, alerts.Params{}, tests)), tests)
		})
	}
}

// The query that finds the holder's name is part of a template, where some characters have a meaning of their own.
func TestDescriptionNamesTheHolderOfALockWithAnAwkwardName(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	write(shipped, mustRules(t, alerts.Params{Lock: "100%d `a` {{b}}", Selector: "env=\"%s`\""}))
	const labels = "{deployment=\"prod\",target=\"main\",datname=\"app\",lock=\"100%d `a` {{b}}\",env=\"%s`\""
	tests := write("test.yaml", `
rule_files: [`+shipped+`]
tests:
  - interval: 15s
    input_series:
      - {series: 'plexsphere_background_leader{deployment="prod",env="%s`+"`"+`"}', values: '1x29'}
      - {series: 'leader_lock_foreign_holder`+labels+`}', values: '1x29'}
      - {series: 'leader_lock_holder_info`+labels+`,application_name="psql"}', values: '1x29'}
    alert_rule_test:
      - eval_time: 6m
        alertname: BackgroundLeaderForeignHolder
        exp_alerts: []
`)
	if out, _ := rig.Promtool(t, "test", "rules", tests); !strings.Contains(out, "The lock is held by psql.") {
		t.Errorf("promtool prints\n%s", out)
	}
}
