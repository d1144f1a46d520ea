package stack

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/demo/grafanaapi"
)

// grafanaUID is the UID of the data source, and starts those of the dashboards. So the demo does not change dashboards
// that the user has imported.
const grafanaUID = "plexsphere-demo"

// showInGrafana adds the data source and the dashboards to the user's Grafana, until the demo ends. Without Grafana,
// the demo goes on.
func (s *stack) showInGrafana(ctx context.Context) {
	if s.cfg.Grafana == nil {
		return
	}
	s.atEnd(func() error {
		ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
		defer cancel()
		if err := s.cfg.Grafana.DeleteAll(ctx); err != nil {
			return fmt.Errorf("delete data source and dashboards from Grafana: %w", err)
		}
		return nil
	})
	if err := addToGrafana(ctx, s.cfg, s.monitor.Prometheus); err != nil {
		s.say("Grafana does not show the demo: %v", err)
		return
	}
	s.say("Grafana: %s/d/%s-deployment?var-deployment=%s&from=now-5m&to=now&refresh=5s",
		s.cfg.Grafana.Base, grafanaUID, s.Name)
}

// addToGrafana adds the data source and then the dashboards.
func addToGrafana(ctx context.Context, cfg Config, prometheus string) error {
	err := cfg.Grafana.AddSource(ctx, grafanaapi.Source{
		UID: grafanaUID, Name: grafanaUID, Type: "prometheus", URL: "http://" + prometheus,
		Settings: map[string]any{"timeInterval": scrapeInterval.String()},
	})
	if err != nil {
		return err
	}
	for _, name := range []string{"fleet", "deployment"} {
		// "make build" puts the demo into bin.
		text, err := os.ReadFile(filepath.Join(filepath.Dir(cfg.Demo), "..", "dashboards", name+".json"))
		if err != nil {
			return fmt.Errorf("read dashboard (start the demo with make demo): %w", err)
		}
		var model map[string]any
		own := strings.NewReplacer("plexsphere-leader-", grafanaUID+"-", "${datasource}", grafanaUID)
		if err := json.Unmarshal([]byte(own.Replace(string(text))), &model); err != nil {
			return fmt.Errorf("%s.json: %w", name, err)
		}
		model["title"] = fmt.Sprintf("Demo: %v", model["title"])
		if err := cfg.Grafana.AddDashboard(ctx, grafanaUID+"-"+name, model); err != nil {
			return err
		}
	}
	return nil
}
