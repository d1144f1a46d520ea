package alerts_test

import (
	"os"
	"path/filepath"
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
	if len(files) != len(rules) {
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
