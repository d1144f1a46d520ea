package chart_test

import (
	"strings"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"github.com/prometheus/common/model"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// One Prometheus scrapes the same application in several namespaces. That gives the labels of the series. Each
// situation then gives them values for 15 minutes, on which promtool evaluates the installed rules.
func (c cluster) testNamespaces(t *testing.T) {
	const enabled, podMonitor = "--set=serviceMonitor.enabled=true,prometheusRule.enabled=true", "replicas.podmonitor.yaml"
	program, dsn := buildExporter(t), pgtest.Database(t).DSN
	var jobs []fields
	for _, namespace := range []string{"prod", "staging"} {
		c = c.in(t, namespace)
		c.install(t, chart, enabled)
		jobs = append(append(jobs, c.exporterJob(t, program, dsn)), c.replicaJobs(t, manifests+podMonitor, dsn)...)
	}
	rules := find[*monitoring.PrometheusRule](t, c.get(t, "prometheusrules")).Spec // those of staging

	// The values and the PodMonitor of the fixture, with the exporter in a namespace of its own.
	jobs = append(jobs, c.in(t, "shop").replicaJobs(t, earlier+podMonitor, dsn)...)
	c = c.in(t, "monitoring")
	c.install(t, chart, "--values="+earlier+"examples/prometheus-operator.yaml", "--set=history.size=1Gi")
	jobs = append(jobs, c.exporterJob(t, program, dsn))
	secondCopy := find[*monitoring.PrometheusRule](t, c.get(t, "prometheusrules")).Spec
	if encode(t, secondCopy) != encode(t, rules) {
		t.Error("the rules of two releases differ, so Alertmanager would not merge their alerts")
	}

	// The example values, changed as the manual says for replicas in another namespace.
	jobs = append(jobs, c.in(t, "mail").replicaJobs(t, manifests+podMonitor, dsn)...)
	values := strings.ReplaceAll(read(t, deploy+"/helm/examples/prometheus-operator.yaml"), "$(POD_NAMESPACE)", "mail")
	c = c.in(t, "exporters")
	c.install(t, chart, "--values="+write(t, values))
	jobs = append(jobs, c.exporterJob(t, program, dsn))

	series := scrape(t, jobs, `{__name__=~"plexsphere_background_leader|leader_lock_(up|held|led|terms_total)"}
		or `+saved+`{namespace="monitoring"}`, 4*6+1)
	const missing = `{alertname="BackgroundLeaderMissing",severity="critical",`
	var tests []fields
	for _, s := range []situation{
		{name: "all are healthy"},
		{"production has no leader", "prod/api", zero, "", zero, missing + `deployment="prod/api",namespace="prod"}`},
		{"production has vanished", "prod/api", gone, "0x4 stale", gone, missing + `deployment="prod/api",namespace="prod"}`},
		{"only its exporter is scraped", "prod/api", "_", "_", zero, missing + `deployment="prod/api",namespace="prod"}`},
		{"the earlier files have no leader", "api", zero, "", zero, missing + `deployment="api",namespace="shop"}`},
		{"mail has no replicas", "mail/api", gone, "0x4 stale", zero, missing + `deployment="mail/api",namespace="mail"}`},
		{"its replicas are forgotten", "mail/api", "_", "_", zero, missing + `deployment="mail/api",namespace="mail"}`},
		{
			"staging has two leaders", "staging/api", "", "1x30", "",
			`{alertname="BackgroundLeaderMultiple",severity="critical",deployment="staging/api",namespace="staging"}`,
		},
		{
			"an exporter cannot save, which concerns no deployment", "", "", "", zero,
			`{alertname="LeaderExporterHistoryNotSaved",severity="warning",namespace="monitoring"}`,
		},
	} {
		tests = append(tests, s.test(series))
	}
	file := fields{"rule_files": []string{write(t, encode(t, rules))}, "evaluation_interval": "30s", "tests": tests}
	if out, err := rig.Promtool(t, "test", "rules", write(t, encode(t, file))); err != nil {
		t.Errorf("%v\n%s\n%v", err, out, series)
	}
}

// The values of a series that is 1 for two minutes.
const zero, gone = "1x4 0x26", "1x4 stale"

const saved = "leader_exporter_history_last_save_successful"

// situation is a fault of one deployment.
type situation struct {
	name                      string
	deployment                model.LabelValue
	leader, standby, exporter string // the values of their series; empty if healthy
	alert                     string // the only one that ever fires
}

// test returns a test for promtool.
func (s situation) test(series model.Vector) fields {
	var input, want []fields
	for _, sample := range series {
		values, fault := "1x30", ""
		switch pod, name := sample.Metric["pod"], sample.Metric[model.MetricNameLabel]; {
		case pod == "api-0":
			fault = s.leader
		case pod == "api-1":
			values, fault = "0x30", s.standby
		case name == "leader_lock_held", name == "leader_lock_led", name == saved, s.exporter == gone:
			fault = s.exporter
		}
		if fault != "" && sample.Metric["deployment"] == s.deployment {
			values = fault
		}
		input = append(input, fields{"series": sample.Metric.String(), "values": values})
	}
	if s.alert != "" {
		want = []fields{{"labels": s.alert, "value": 1}}
	}
	return fields{"name": s.name, "interval": "30s", "input_series": input, "promql_expr_test": []fields{{
		"expr":      `group without (alertstate, instance) (max_over_time(ALERTS{alertstate="firing"}[15m]))`,
		"eval_time": "15m", "exp_samples": want,
	}}}
}
