package promconfig_test

import (
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/demo/promconfig"
	"github.com/plexsphere/leader-exporter/internal/testing/golden"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

const example = "../../../deploy/prometheus/prometheus.yml"

// prometheus.yml contains an example with the default intervals.
func TestExampleConfig(t *testing.T) {
	config, err := promconfig.Config(promconfig.Setup{
		ScrapeInterval: 15 * time.Second, EvaluationInterval: 15 * time.Second,
		Alertmanagers: []string{"127.0.0.1:9093"},
		Deployments: []promconfig.Deployment{{
			Name: "prod", Replicas: []string{"api-1:8081", "api-2:8081", "api-3:8081"},
			Exporters: []string{"leader-exporter:18861"},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	golden.Require(t, "../"+example, string(config))
	if got := strings.Count(string(config), "deployment: prod}"); got != 2 {
		t.Errorf("%d jobs have the label deployment; want 2", got)
	}
}

func TestExampleConfigIsValid(t *testing.T) {
	t.Parallel()
	out, err := rig.Promtool(t, "check", "config", example)
	if err != nil || !strings.Contains(out, promconfig.RuleFile) {
		t.Errorf("%v; want that promtool also checks %s:\n%s", err, promconfig.RuleFile, out)
	}
}
