package dashboards

import (
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// Panels about the exporter and its database server, for one deployment.

func upPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Exporter", unit: units.NoUnit, states: upState(),
		queries: []query{rangeQuery("{{target}}", maxByTarget(lowestInStep(selector("leader_lock_up"))))},
		description: "Whether the exporter can reach the database server. While it cannot, the lock holder is unknown. " +
			"A gap means that Prometheus does not scrape the exporter.",
	}.timeline()
}

func serverPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Server", unit: units.NoUnit, states: serverRole(),
		queries: []query{instantQuery("{{target}}", maxByTarget(selector("leader_lock_database_in_recovery")))},
		description: "Whether the exporter watches a primary or a hot standby. A standby does not show the locks of the " +
			"primary, so the leader lock would not be monitored.",
	}.stat()
}

func lastPollPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Time since last successful poll", unit: units.Seconds,
		queries: []query{
			rangeQuery("{{target}}", timeSince("leader_exporter_last_success_timestamp_seconds")),
			rangeQuery("pg_locks, {{target}}", timeSince("leader_exporter_pg_locks_read_timestamp_seconds")).in(purple),
		},
		description: "How old the exporter's data is. In normal operation, this is at most one scrape interval plus one " +
			"poll interval. The exporter reads pg_locks less often while it knows the holder. Numbers of waiters and locks " +
			"are as old as that.",
	}.lines()
}

func pollPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Poll duration", unit: units.Seconds,
		queries: []query{
			rangeQuery("mean, {{target}}", pollDuration()), rangeQuery("99 %, {{target}}", pollQuantile("0.99")).in(purple),
		},
		description: "How long polls take. While a poll reads pg_locks, other sessions may wait to acquire locks.",
	}.lines()
}

func intervalPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Poll interval", unit: units.Seconds,
		queries: []query{rangeQuery("{{target}}", maxByTarget(selector("leader_exporter_poll_interval_seconds")))},
		description: "Time between two polls. If nobody holds the lock and reading pg_locks is slow, the exporter polls " +
			"less often to limit the load on the server. It then notices the next leader later.",
	}.lines()
}

func locksPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Locks on the server", unit: units.Short,
		queries:     []query{rangeQuery("{{target}}", maxByTarget(selector("leader_exporter_server_locks")))},
		description: "Number of rows in pg_locks. The more there are, the longer it takes to read them.",
	}.lines()
}

func failuresPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Failed polls per minute", unit: units.Short, softMax: new(1.0), color: red,
		queries:     []query{rangeQuery("{{reason}}, {{target}}", pollFailures())},
		description: "Failed polls per minute, by reason. 0 in normal operation.",
	}.lines()
}
