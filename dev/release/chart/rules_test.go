package chart_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"sigs.k8s.io/yaml"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

func renderRules(t *testing.T, args ...string) *monitoring.PrometheusRule {
	t.Helper()
	args = append(args, "--set=prometheusRule.enabled=true,serviceMonitor.enabled=true")
	return find[*monitoring.PrometheusRule](t, decode(t, render(t, args...)))
}

func generate(t *testing.T, p alerts.Params) string {
	t.Helper()
	file, err := alerts.Rules(p)
	if err != nil {
		t.Fatal(err)
	}
	return string(file)
}

func rulesOf(groups []monitoring.RuleGroup) (all []monitoring.Rule) {
	for _, group := range groups {
		all = append(all, group.Rules...)
	}
	return all
}

// requireRules compares rules with the generated ones, apart from the label namespace, which it returns.
func requireRules(t *testing.T, got monitoring.PrometheusRuleSpec, p alerts.Params) (namespace string) {
	t.Helper()
	var want monitoring.PrometheusRuleSpec
	if err := yaml.UnmarshalStrict([]byte(generate(t, p)), &want); err != nil {
		t.Fatal(err)
	}
	for _, rule := range rulesOf(got.Groups) {
		if rule.Alert != "" {
			namespace = rule.Labels["namespace"]
			delete(rule.Labels, "namespace")
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%+v (-generated +chart):\n%s", p, diff)
	}
	return namespace
}

func TestRulesFollowTheIntervals(t *testing.T) {
	t.Parallel()
	const s, ms = time.Second, time.Millisecond
	for values, want := range map[string][5]time.Duration{
		`{}`:                                    {5 * s, 30 * s, 10 * s, 30 * s, 30 * s},
		`config: {check_interval: 10s}`:         {10 * s, 30 * s, 10 * s, 30 * s, 30 * s},
		`config: {check_interval: "${NAME}"}`:   {5 * s, 30 * s, 10 * s, 30 * s, 30 * s},
		`serviceMonitor: {interval: 15s}`:       {5 * s, 30 * s, 10 * s, 30 * s, 30 * s},
		`prometheusRule: {checkInterval: 1h}`:   {time.Hour, 30 * s, 10 * s, 30 * s, 30 * s},
		`prometheusRule: {scrapeInterval: 15s}`: {5 * s, 30 * s, 10 * s, 30 * s, 30 * s},

		`serviceMonitor: {endpoint: {interval: 1m, scrapeTimeout: 45s}}`: {5 * s, 60 * s, 45 * s, 30 * s, 30 * s},
		`config: {targets: [{name: a, locks: [{election: a, check_interval: 0.5m}, {election: b, check_interval: none},
		  {name: import, key: "7", check_interval: 1h}]}]}`: {30 * s, 30 * s, 10 * s, 30 * s, 30 * s},
		`{serviceMonitor: {interval: 1s}, prometheusRule: {checkInterval: 7s300ms, scrapeInterval: 1s500ms, interval: 7s,
		  groupWait: 1m}}`: {7300 * ms, 1500 * ms, 1500 * ms, 7 * s, 60 * s},
		`{config: {check_interval: 1s}, serviceMonitor: {enabled: true, interval: 5s},
		  prometheusRule: {scrapeInterval: 5s, interval: 5s, groupWait: 0s}}`: {s, 5 * s, 5 * s, 5 * s, 30 * s},
	} {
		requireRules(t, renderRules(t, "--values="+write(t, strings.ReplaceAll(values, "\t", ""))).Spec, alerts.Params{
			CheckInterval: want[0], ScrapeInterval: want[1], ScrapeTimeout: want[2], EvaluationInterval: want[3],
			GroupWait: want[4],
		})
	}
}

func TestGeneratedFileReplacesTheRules(t *testing.T) {
	t.Parallel()
	for label, format := range map[string]alerts.Format{
		"cluster": alerts.FormatPrometheus, "namespace": alerts.FormatPrometheusRule,
	} {
		p := alerts.Params{GroupBy: []string{label, "app"}, Selector: `env="prod"`, Format: format}
		rules := renderRules(t, "--set-file=prometheusRule.file="+write(t, generate(t, p)))
		p.Format = ""
		got := requireRules(t, rules.Spec, p)
		if label == "namespace" && got != "" || label == "cluster" && !strings.Contains(got, "`cluster=%q,app=%q,") {
			t.Errorf("grouped by %s, the alerts have the label namespace: %q", label, got)
		}
	}
}

// Prometheus ignores a PrometheusRule without the labels that it selects, so you can choose them.
func TestRulesHaveTheLabelsOfTheValues(t *testing.T) {
	t.Parallel()
	rules := renderRules(t, "--values="+write(t, `prometheusRule:
  labels: {release: monitoring}
  additionalLabels: {role: rules}
  additionalRuleLabels: {team: "a: $(S)", namespace: payments}
  additionalRuleAnnotations: {owner: "{{ $labels.deployment }}"}
  runbookUrl: https://wiki.example/run%20books/
  rules: [{alert: Mine, expr: up == 0}]`))
	requireSelected(t, map[string]string{"release": "monitoring", "role": "rules"}, rules.Labels)
	last := len(rules.Spec.Groups) - 1
	for _, rule := range rulesOf(rules.Spec.Groups[:last]) {
		added := rule.Labels["team"] == "a: $(S)" && rule.Labels["namespace"] == "payments" &&
			rule.Labels["severity"] != "" && rule.Annotations["owner"] == "{{ $labels.deployment }}" &&
			rule.Annotations["runbook_url"] == "https://wiki.example/run%20books/"+rule.Alert+".md"
		if added != (rule.Alert != "") {
			t.Errorf("%s%s has %v and %v", rule.Alert, rule.Record, rule.Labels, rule.Annotations)
		}
	}
	if got := encode(t, rules.Spec.Groups[last].Rules); got != "- alert: Mine\n  expr: up == 0\n" {
		t.Errorf("the additional rules are\n%s", got)
	}
}

// Helm and Prometheus share the syntax of their templates. The manual's line includes the rules unchanged. As a
// template of their own, they must make Helm fail, and not lose their texts silently.
func TestOwnChartIncludesTheRulesUnchanged(t *testing.T) {
	t.Parallel()
	const file = "background-leader.prometheusrule.yaml"
	const line = `{{ .Files.Get "` + file + `" }}`
	manual.Page(t, line)

	rules := generate(t, alerts.Params{Format: alerts.FormatPrometheusRule})
	own := t.TempDir()
	writeIn(t, own, "Chart.yaml", "{apiVersion: v2, name: own, version: 1.0.0}")
	writeIn(t, own, file, rules)
	writeIn(t, own, "templates/rules.yaml", line)
	requireRules(t, find[*monitoring.PrometheusRule](t, template(t, "own", own)).Spec, alerts.Params{})

	writeIn(t, own, "templates/rules.yaml", rules)
	if out, _, err := helm(t, "template", "own", own); err == nil {
		t.Errorf("Helm accepts the rules as a template, and prints\n%s", out)
	}
}
