package dashboards

import (
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// Panels about the exporter and its database server, for one deployment.

func upPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Exporter", unit: units.NoUnit, states: upState(),
		queries: []query{
			rangeQuery("{{target}}", maxByTarget("min_over_time(leader_lock_up{}[$__interval]) or leader_lock_up{}")),
		},
		description: "Whether the exporter can reach the database server. While it cannot, the lock holder is unknown. " +
			"A gap means that Prometheus does not scrape the exporter.",
	}.timeline()
}

func pollPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Poll duration", unit: units.Seconds,
		queries: []query{
			rangeQuery("median, {{target}}", pollQuantile("0.5")),
			rangeQuery("99 %, {{target}}", pollQuantile("0.99")).in(purple),
		},
		description: "How long polls take. While a poll reads pg_locks, other sessions may wait to acquire locks.",
	}.lines()
}

func failuresPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Failed polls per minute", unit: units.Short, softMax: new(1.0), color: red,
		queries: []query{rangeQuery("{{reason}}, {{target}}",
			"60 * max by (target, reason) (rate(leader_exporter_poll_failures_total{}[$__rate_interval]))")},
		description: "Failed polls per minute, by reason. 0 in normal operation.",
	}.lines()
}
