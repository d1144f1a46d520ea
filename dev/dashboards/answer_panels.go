package dashboards

import (
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// Panels of the first screen.

func leaderNamePanel() *dashboard.PanelBuilder {
	return panel{
		title: "Leader", queries: []query{instantQuery("{{prefix}}{{answer}}", leaderName())},
		description: "Who leads each election. The name is that of the lock holder, or else of the replica that claims " +
			"to lead. The panel shows up to four elections, those with a leader last.",
	}.answers()
}

func standbysPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Standbys", unit: units.NoUnit, states: reserve(),
		queries: []query{instantQuery("{{deployment}} {{election}}", standbys())},
		description: "How many replicas could take over. One that could not ask for the lock within the last two minutes " +
			"does not count.",
	}.statRows()
}

func episodeCountPanel(title, count string) *dashboard.PanelBuilder {
	return panel{
		title: title, unit: exactCount, states: countOf(red),
		queries: []query{instantQuery("{{deployment}}", "sum by (deployment) ("+count+")")},
		description: "How many ended in this time range, after more than 1.1 check intervals. In a gap no replica leads, " +
			"and in an overlap several do.",
	}.stat()
}

func failingPanel(note, unwatched string) *dashboard.PanelBuilder {
	return panel{
		title: "Failing work", queries: failingNames(note, unwatched),
		description: "Loops and jobs whose last attempt has failed or for which BackgroundLoopFailing fires, and workers " +
			"that have used up their restarts. Only replicas report loops and workers. If they are not watched, let " +
			"Prometheus scrape the replicas, and check Config.Registerer.",
	}.list()
}

func overduePanel() *dashboard.PanelBuilder {
	return panel{
		title: "Overdue work", queries: overdueNames(),
		description: "Loops and jobs that have been due for more than 15 minutes, unless they run within their time " +
			"limit and have not failed. Also those that the exporter or the alert BackgroundLoopOverdue calls overdue. " +
			"Unknown if no leader reports due times.",
	}.list()
}

func alertsNowPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Firing alerts", queries: alertNames(),
		description: "Which of this project's alerts fire. Unknown if Prometheus does not have the rules, as with " +
			"Grafana's own alerting.",
	}.list()
}
