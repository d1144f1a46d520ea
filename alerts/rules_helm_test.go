package alerts_test

import (
	"regexp"
	"strings"
	"testing"
	"text/template"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

// chart is the data that Helm passes to a template.
type chart struct{ Files files }

type files map[string]string

// Get returns the content of a file.
func (f files) Get(name string) string { return f[name] }

// Helm templates and Prometheus annotations use the same syntax. The template in the manual prints the rules
// unchanged. If you use the rules themselves as a template, Helm reports an error instead of changing them silently.
func TestHelmTemplatePrintsRulesUnchanged(t *testing.T) {
	rules, err := alerts.Rules(alerts.Params{Format: alerts.FormatPrometheusRule})
	if err != nil {
		t.Fatal(err)
	}
	_, content := manual.Page(t, `{{ .Files.Get "background-leader`)
	shown := regexp.MustCompile(`(?m)^\{\{ \.Files\.Get "(.*)" \}\}$`).FindStringSubmatch(content)
	if shown == nil {
		t.Fatal("the document shows no template")
	}
	var printed strings.Builder
	if err := template.Must(template.New("chart").Parse(shown[0])).Execute(&printed,
		chart{files{shown[1]: string(rules)}}); err != nil {
		t.Fatal(err)
	}
	if printed.String() != string(rules) || !strings.Contains(printed.String(), "{{ $labels.loop }}") {
		t.Errorf("the chart prints\n%s", &printed)
	}
	if _, err := template.New("rules").Parse(string(rules)); err == nil {
		t.Error("Helm accepts the rules as a template and would change them silently")
	}
}
