package dashboards

import (
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// The panel about scheduled jobs, as the exporter reads them from the database.

func jobsPanel() *dashboard.PanelBuilder {
	labels := []label{
		{"loop", "Job", 0}, {"election", "Election", 120}, {"datname", "Database", 120}, {"schemaname", "Schema", 120},
	}
	return panel{
		title: "Scheduled jobs", missing: "-",
		description: "Each scheduled job according to the database, with problems first. \"interrupted\" means that a run " +
			"did not end. The next run of a paused job is not before the end of its pause. A row without a job says " +
			"what the exporter cannot show; its status page has the details.",
	}.table(
		labels,
		column{title: "State", query: jobState(), states: append(jobNotes(), jobStates()...), sorts: true},
		column{
			title: "Last success", query: jobTime("last_success"), unit: units.DatetimeISO, missing: "none seen", width: 170,
		},
		column{title: "Next due", query: jobTime("due"), unit: units.DatetimeISO, width: 170},
	)
}
