package prometheus_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/deploy/prometheus"
	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

// prometheus.yml contains an example with the default intervals.
func TestExampleConfig(t *testing.T) {
	config, err := prometheus.Config(prometheus.Setup{
		ScrapeInterval: 15 * time.Second, EvaluationInterval: 15 * time.Second,
		Alertmanagers: []string{"127.0.0.1:9093"},
		Deployments: []prometheus.Deployment{{
			Name: "prod", Replicas: []string{"api-1:9090", "api-2:9090", "api-3:9090"},
			Exporters: []string{"leader-exporter:18861"},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	golden.Require(t, "../prometheus.yml", string(config))
	if got := strings.Count(string(config), "deployment: prod}"); got != 2 {
		t.Errorf("%d jobs have the label deployment; want 2", got)
	}
}

func TestExampleConfigIsValid(t *testing.T) {
	t.Parallel()
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Fatalf("%v; to install it: make setup", err)
	}
	rules, err := os.ReadFile(prometheus.RuleFile)
	if err != nil {
		t.Fatal(err)
	}
	found := fmt.Sprintf("SUCCESS: %d rules found", strings.Count(string(rules), "- alert: ")+
		strings.Count(string(rules), "- record: "))
	out, err := exec.CommandContext(t.Context(), promtool, "check", "config", "prometheus.yml").CombinedOutput()
	if err != nil || !strings.Contains(string(out), found) {
		t.Errorf("%v\n%s", err, out)
	}
}

// People copy the jobs into a configuration of their own, where the default interval is one minute.
func TestEachJobScrapesAsOftenAsTheRulesExpect(t *testing.T) {
	rules, err := os.ReadFile(prometheus.RuleFile)
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile("prometheus.yml")
	if err != nil {
		t.Fatal(err)
	}
	var config struct {
		Jobs []struct {
			Name     string `yaml:"job_name"`
			Interval string `yaml:"scrape_interval"`
		} `yaml:"scrape_configs"`
	}
	if err := yaml.Unmarshal(content, &config); err != nil || len(config.Jobs) == 0 {
		t.Fatalf("no jobs: %v", err)
	}
	for _, job := range config.Jobs {
		if !strings.Contains(string(rules), "--scrape-interval="+job.Interval+" ") {
			t.Errorf("job %s has the interval %q, but the rules were generated for another", job.Name, job.Interval)
		}
	}
}
