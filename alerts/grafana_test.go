package alerts_test

import (
	"fmt"
	"strings"
	"testing"
	"text/template"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
)

// Grafana reads annotations as Go templates, exactly as they are in the file. Its templates know $labels and $values,
// but cannot run queries.
func TestGrafanaCanFillInTheTexts(t *testing.T) {
	var file struct {
		Groups []struct {
			Rules []struct {
				Title       string            `yaml:"title"`
				Annotations map[string]string `yaml:"annotations"`
			} `yaml:"rules"`
		} `yaml:"groups"`
	}
	content := mustRules(t, alerts.Params{Format: alerts.FormatGrafana, DataSourceUID: "prom"})
	if err := yaml.Unmarshal([]byte(content), &file); err != nil {
		t.Fatal(err)
	}
	data := map[string]any{
		"Labels": map[string]string{"deployment": "prod", "datname": "shop"},
		"Values": map[string]struct{ Value float64 }{"A": {7}},
	}
	functions := template.FuncMap{"humanizeDuration": func(float64) string { return "7s" }}
	for _, group := range file.Groups[1:] {
		file.Groups[0].Rules = append(file.Groups[0].Rules, group.Rules...)
	}
	for _, rule := range file.Groups[0].Rules {
		for name, text := range rule.Annotations {
			text = "{{ $labels := .Labels }}{{ $values := .Values }}" + text
			parsed, err := template.New(name).Funcs(functions).Parse(text)
			if err != nil {
				t.Errorf("%s: %v", rule.Title, err)
				continue
			}
			var out strings.Builder
			if err := parsed.Execute(&out, data); err != nil {
				t.Errorf("%s: %v", rule.Title, err)
			}
			if name != "runbook_url" && rule.Title != queryFailing && !strings.Contains(out.String(), "deployment prod") {
				t.Errorf("%s: %s does not name the deployment: %s", rule.Title, name, &out)
			}
			if name != "runbook_url" && rule.Title == "BackgroundLeaderMissing" &&
				!strings.Contains(out.String(), "in database shop of deployment prod.") {
				t.Errorf("%s does not name the database: %s", name, &out)
			}
		}
	}
}

func TestGrafanaFileStatesTheSettingsOfTheRoute(t *testing.T) {
	type route struct {
		GroupBy        []string `yaml:"group_by"`
		GroupInterval  string   `yaml:"group_interval"`
		RepeatInterval string   `yaml:"repeat_interval"`
		Routes         []route
	}
	var example struct{ Route route }
	decodeFile(t, exampleConfig, &example)
	ours := example.Route.Routes[0]
	intervals := fmt.Sprintf("group interval to %s and the repeat interval to %s.",
		ours.Routes[0].GroupInterval, ours.Routes[0].RepeatInterval)

	for labels, groupBy := range map[string][]string{
		strings.Join(ours.GroupBy, ", "): nil,
		"app, cluster, election":         {"app", "cluster"},
	} {
		content := mustRules(t, alerts.Params{Format: alerts.FormatGrafana, DataSourceUID: "prom", GroupBy: groupBy})
		head, _, _ := strings.Cut(content, "apiVersion:")
		if !strings.Contains(head, "group by: "+labels+"\n") || !strings.Contains(head, intervals) {
			t.Errorf("want %q and %q in\n%s", labels, intervals, head)
		}
	}
}
