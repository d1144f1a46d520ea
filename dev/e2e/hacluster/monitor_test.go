//go:build long

package hacluster_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/demo/promconfig"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/lockkey"
)

const scrapeInterval = time.Second

const exporterConfig = `targets: [{name: postgres, dsn: %q, locks: [{key: %v}]}]`

// startMonitor starts a Prometheus that evaluates our rules, and exporters that use the same addresses of the cluster
// as the electors. It sets their addresses.
func (r *run) startMonitor(t *testing.T) error {
	t.Helper()
	setup := promconfig.Setup{ScrapeInterval: scrapeInterval, EvaluationInterval: scrapeInterval}
	for i, d := range r.deployments {
		d.exporter = r.startExporter(t, d.name, d.lock, d.key)
		exporters := []string{d.exporter}

		if r.watchesEachNode && i == 0 {
			exporters = nil
			for _, n := range r.cluster.Nodes {
				exporters = append(exporters, r.startExporter(t, "on-"+n.Name, n.DSN(), d.key))
			}
		}

		setup.Deployments = append(setup.Deployments,
			promconfig.Deployment{Name: d.name, Replicas: d.metrics, Exporters: exporters})
	}
	config, err := promconfig.Config(setup)
	if err != nil {
		return err
	}
	rules, err := alerts.Rules(alerts.Params{
		CheckInterval:      checkInterval,
		ScrapeInterval:     max(scrapeInterval, r.rulesInterval),
		EvaluationInterval: scrapeInterval,
	})
	if err != nil {
		return err
	}
	const name = "prometheus.yml"
	err = errors.Join(r.cluster.Write(promconfig.RuleFile, string(rules)), r.cluster.Write(name, string(config)))
	if err == nil {
		r.prometheus = rig.Prometheus(t, r.cluster.Path(name), t.TempDir()).Address
	}
	return err
}

func (r *run) startExporter(t *testing.T, name, dsn string, key lockkey.Key) (address string) {
	t.Helper()
	config := name + ".yml"
	if err := r.cluster.Write(config, fmt.Sprintf(exporterConfig, dsn, key)); err != nil {
		t.Fatal(err)
	}

	return rig.Serve(t, exec.Command(rig.Commands(t)+"/leader-exporter", "serve",
		"--config.file="+r.cluster.Path(config), "--poll.max-duty-cycle=1")).Address
}

// firedAlerts returns the names of the alerts that fired since begin, by deployment.
func (r *run) firedAlerts(ctx context.Context, begin time.Time) (map[string][]string, error) {
	var answer struct {
		Data struct {
			Result []struct {
				Metric struct{ Deployment, Alertname string }
			}
		}
	}
	query := fmt.Sprintf(`count by (deployment, alertname) (max_over_time(ALERTS{alertstate="firing"}[%.0fs]))`,
		max(1, time.Since(begin).Seconds()))
	if err := getJSON(ctx, r.prometheus, "/api/v1/query?query="+url.QueryEscape(query), &answer); err != nil {
		return nil, err
	}
	fired := make(map[string][]string)
	for _, series := range answer.Data.Result {
		fired[series.Metric.Deployment] = append(fired[series.Metric.Deployment], series.Metric.Alertname)
	}
	for _, names := range fired {
		slices.Sort(names)
	}
	return fired, nil
}

// getJSON reads an API of Prometheus or the exporter.
func getJSON(ctx context.Context, address, path string, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return json.NewDecoder(resp.Body).Decode(answer)
}
