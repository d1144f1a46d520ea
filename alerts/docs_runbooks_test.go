package alerts_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
)

// Each alert links to an existing runbook, and each runbook belongs to an alert.
func TestAlertsAndRunbooksMatch(t *testing.T) {
	files, err := filepath.Glob("../docs/runbooks/*.md")
	if err != nil {
		t.Fatal(err)
	}
	// Grafana has all alerts of Prometheus, and one of its own.
	rules := provisioned(t, alerts.Params{}).Rules
	replaced := []string{"BackgroundLeaderMetricsAbsent", "BackgroundLeaderUnclaimed"} // deployed rules link to them
	if len(files) != len(rules)+len(replaced) {
		t.Errorf("%d runbooks and %d alerts", len(files), len(rules))
	}
	for _, rule := range rules {
		_, file, found := strings.Cut(rule.Annotations["runbook_url"], "/blob/main/")
		if !found || filepath.Base(file) != rule.Title+".md" {
			t.Errorf("%s has the runbook_url %q", rule.Title, rule.Annotations["runbook_url"])
			continue
		}
		if _, err := os.Stat(filepath.Join("..", file)); err != nil {
			t.Errorf("%s: %v", rule.Title, err)
		}
	}
}

func TestRunbookURLsUseTheBaseURL(t *testing.T) {
	out := mustRules(t, alerts.Params{RunbookBaseURL: "https://wiki.example.org/alerts//"})
	if got := strings.Count(out, "runbook_url: https://wiki.example.org/alerts/"); got != len(shippedRules(t)) ||
		strings.Contains(out, "alerts//") {
		t.Errorf("%d runbooks under the base in\n%s", got, out)
	}
}

// The annotations of each alert are complete sentences. They name the deployment and how long the problem has lasted.
func TestAnnotationsAreCompleteSentences(t *testing.T) {
	annotation := regexp.MustCompile(`(?m)^ +(summary|description|runbook_url): (.*)$`)
	for _, rule := range shippedRules(t) {
		expanded := map[string]string{}
		for _, file := range testFiles(t, rule.Alert) {
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range annotation.FindAllStringSubmatch(string(content), -1) {
				expanded[match[1]] = strings.Trim(match[2], `'`)
			}
		}
		since := "For at least " + rule.For
		if rule.Alert == "BackgroundLeaderFlapping" {
			since = "Within the last 20m"
		}
		if rule.Alert == "BackgroundLeaderMultiple" {
			since = "For at least 2m" // its window
		}
		for _, annotation := range []string{"summary", "description"} {
			text := expanded[annotation]
			if !regexp.MustCompile(`^[A-Z].*\.$`).MatchString(text) ||
				regexp.MustCompile(`{{|<no value>|  | ,|\s\.|%!`).MatchString(text) {
				t.Errorf("%s: the %s %q is not a sentence", rule.Alert, annotation, text)
			}
			if !strings.Contains(text, "deployment prod") {
				t.Errorf("%s: the %s %q does not name the deployment", rule.Alert, annotation, text)
			}
		}
		if text := expanded["description"]; !strings.Contains(strings.ToLower(text),
			strings.ToLower(strings.TrimPrefix(since, "F"))) {
			t.Errorf("%s: the description %q does not say since when: %q", rule.Alert, text, since)
		}
		if strings.Contains(expanded["summary"], "{{ $value") {
			t.Errorf("%s: the summary has a value: every evaluation would change it", rule.Alert)
		}
	}
}
