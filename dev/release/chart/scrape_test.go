package chart_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/common/model"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/leader"
)

type fields = map[string]any

// job returns what the Prometheus Operator makes of a monitor's endpoint for one pod: it sets its own labels, and then
// applies the monitor's relabelings.
func (c cluster) job(pod, address string, endpoint monitoring.Endpoint) fields {
	convert := func(configs []monitoring.RelabelConfig) (converted []fields) {
		for _, config := range configs {
			next := fields{"source_labels": config.SourceLabels, "target_label": config.TargetLabel}
			if config.Action != "" {
				next["action"] = config.Action
			}
			if config.Replacement != nil {
				next["replacement"] = *config.Replacement
			}
			if config.Regex != nil {
				next["regex"] = *config.Regex
			}
			converted = append(converted, next)
		}
		return converted
	}
	return fields{
		"job_name": c.namespace + "/" + pod, "scrape_interval": "1s", "honor_labels": endpoint.HonorLabels,
		"static_configs": []fields{{"targets": []string{address}, "labels": fields{
			"__meta_kubernetes_namespace": c.namespace, "namespace": c.namespace, "pod": pod, "endpoint": endpoint.Port,
		}}},
		"relabel_configs":        convert(endpoint.RelabelConfigs),
		"metric_relabel_configs": convert(endpoint.MetricRelabelConfigs),
	}
}

// replicaJobs applies the PodMonitor, and serves the metrics of the electors api-0 and api-1.
func (c cluster) replicaJobs(t *testing.T, podMonitor, dsn string) []fields {
	t.Helper()
	c.run(t, "kubectl", "apply", "--filename="+podMonitor)
	return c.appJobs(t, "api", dsn)
}

// appJobs serves the metrics of the electors APP-0 and APP-1. Exactly one PodMonitor must select their app label.
func (c cluster) appJobs(t *testing.T, app, dsn string) (jobs []fields) {
	t.Helper()
	selecting := slices.DeleteFunc(c.get(t, "podmonitors"), func(o runtime.Object) bool {
		return o.(*monitoring.PodMonitor).Spec.Selector.MatchLabels["app"] != app
	})
	endpoint := find[*monitoring.PodMonitor](t, selecting).Spec.PodMetricsEndpoints[0]
	pool, err := pgxpool.New(t.Context(), dsn)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	for _, pod := range []string{app + "-0", app + "-1"} {
		registry := prometheus.NewRegistry()
		if _, err := leader.New(leader.Config{Pool: pool, Registerer: registry}); err != nil {
			t.Fatal(err)
		}
		server := httptest.NewServer(promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
		t.Cleanup(server.Close)
		jobs = append(jobs, c.job(pod, server.Listener.Addr().String(), monitoring.Endpoint{
			Port: *endpoint.Port, HonorLabels: endpoint.HonorLabels,
			RelabelConfigs: endpoint.RelabelConfigs, MetricRelabelConfigs: endpoint.MetricRelabelConfigs,
		}))
	}
	return jobs
}

// exporterJob runs the exporter of the installed chart.
func (c cluster) exporterJob(t *testing.T, program, dsn string) fields {
	t.Helper()
	return c.exporterJobWith(t, program, map[string]map[string]string{"leader-exporter": {"dsn": dsn}})
}

// exporterJobWith is exporterJob for any Secrets.
func (c cluster) exporterJobWith(t *testing.T, program string, secrets map[string]map[string]string) fields {
	t.Helper()
	objects := c.get(t, "deployments,configmaps,servicemonitors")
	exporter := newContainer(t, objects, secrets)
	exporter.start(t, program)
	return c.job("leader-exporter", exporter.address, find[*monitoring.ServiceMonitor](t, objects).Spec.Endpoints[0])
}

// scrape runs Prometheus until the query has this many series, and returns them.
func scrape(t *testing.T, jobs []fields, query string, series int) model.Vector {
	t.Helper()
	address := rig.Prometheus(t, write(t, encode(t, fields{"scrape_configs": jobs})), t.TempDir()).Address
	var result model.Vector
	pgtest.Eventually(t, 2*patience, "Prometheus has scraped all pods", func() (bool, string) {
		response, err := http.Get("http://" + address + "/api/v1/query?query=" + url.QueryEscape(query))
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		var answer struct{ Data struct{ Result model.Vector } }
		err = json.NewDecoder(response.Body).Decode(&answer)
		result = answer.Data.Result
		return err == nil && len(result) == series, fmt.Sprint(result, err)
	})
	return result
}
