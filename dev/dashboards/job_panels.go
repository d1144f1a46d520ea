package dashboards

import (
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

func jobsPanel() *dashboard.PanelBuilder {
	const job = "election, datname, schemaname, loop"
	moment := func(name string) string {
		return "1000 * max by (" + job + ") (leader_job_" + name + "_timestamp_seconds{})"
	}
	// Of two exporters, the worse verdict counts. Grafana 12 says nothing about an empty table, so it gets a row.
	verdicts := nameDefaultElection(`bottomk by (`+job+`) (1, min by (`+job+`, verdict) (
  2 * leader_job_state{verdict=~"ok|running"} or leader_job_state{}
))`) + "\n" + `or on () label_replace(vector(1), "loop", "No exporter reports jobs.", "", "")`
	return panel{
		title: "Scheduled jobs", emptyLabel: "-",
		description: "Each scheduled job according to the database, with problems first. \"interrupted\" means that a run " +
			"did not end. The next run of a paused job is not before the end of its pause. An exporter reports no jobs if " +
			"there are none, if it may not read them, or if it has \"jobs: none\".",
	}.table(
		[]label{
			{"loop", "Job", 0},
			{"verdict", "State", 120},
			{"election", "Election", 120},
			{"datname", "Database", 120},
			{"schemaname", "Schema", 120},
		},
		column{title: "Order", hidden: true, sorts: true, query: verdicts},
		column{title: "Last success", query: moment("last_success"), unit: units.DatetimeISO, missing: noneSeen, width: 170},
		column{title: "Next due", query: moment("due"), unit: units.DatetimeISO, width: 170},
	).OverrideByName("State", wordColors(map[string]string{
		"failing": red, "interrupted": red, "overdue": red, "paused": orange, "running": blue, "ok": green,
	}))
}
