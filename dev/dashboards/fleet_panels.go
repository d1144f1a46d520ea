package dashboards

import (
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// Panels about all deployments.

func deploymentsPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Deployments", unit: exactCount, states: neutralCount(),
		queries: []query{
			instantQuery("deployments", allDeployments()),
			instantQuery("with one leader", healthyDeployments()),
		},
		description: "Number of deployments, and of those in which each election has exactly one leader. Both " +
			"numbers are equal in normal operation. A deployment counts if Prometheus has scraped its replicas or its " +
			"exporter within the last 6 hours.",
	}.stat()
}

func unhealthyPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Deployments without exactly one leader", unit: exactCount, states: countOf(red),
		queries: []query{
			instantQuery("no leader", leaderlessDeployments()),
			instantQuery("several leaders", deployments(claims()+" > 1")),
			instantQuery("no replica is scraped", unscrapedDeployments()),
			instantQuery("leader without the lock", deployments(withoutTheLock())),
		},
		description: "All numbers are 0 in normal operation. During a handover, a deployment has no leader for a few check " +
			"intervals. \"No replica is scraped\" counts deployments whose replicas have vanished, and those that have " +
			"neither scraped replicas nor an exporter that reaches a primary.",
	}.stat()
}

func fleetPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Who leads",
		description: "One row per election of a deployment. Gaps and overlaps are totals for " +
			"the selected time range. \"Unknown\" means that Prometheus does not scrape the replicas or the exporter, or that " +
			"the exporter cannot reach its server. \"Blocked\" means that the holder of the lock does not lead. " +
			"Faults come first. Click a name to open the deployment's dashboard.",
	}.table(
		[]label{
			{"deployment", "Deployment", 0},
			{"holder", "Lock holder", 0},
			{"election", "Election", 80},
			{"application_name", "", 0},
		},
		column{title: "Leaders", query: leaderState(), states: leaders(), width: 170},
		column{title: "Lock", query: holderState(), states: lockState(), width: 78},
		column{title: "Standbys", query: standbys(), states: reserve(), width: 80},
		column{title: "Gaps", query: gapsInRange(), states: problems(), width: 78},
		column{title: "Overlaps", query: overlapsInRange(), states: problems(), width: 80},
		column{title: "Failing", query: numberOfFailing(), states: problems(), width: 78},
		column{title: "Overdue", query: numberOfOverdueLoops(), states: problems(), width: 80},
		column{title: "Exporter", query: serverUp(), states: upState(), width: 80},
		column{title: "Firing alerts", query: numberOfFiringAlerts(), states: problems(), width: 100},
		column{title: "Holder", hidden: true, query: currentHolder()}, // for the label holder
		column{
			title: "Leader since",
			query: "1000 * " +
				maxByElection(worstDatabases(ifLeading(lockSelector("leader_lock_term_start_timestamp_seconds")))),
			unit: units.DateTimeFromNow, width: 130,
		},
		column{title: "Order", hidden: true, sorts: true, query: rowOrder()},
	).OverrideByName("Deployment", linkToDeployment())
}

func fleetLocksPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Locks",
		description: "The time since the last statement of each lock's holder. New terms and free time are totals for " +
			"the selected time range.",
	}.table(
		[]label{{"deployment", "Deployment", 0}, {"election", "Election", 90}},
		secondsColumn("Heartbeat age", maxByElection(lockSelector("leader_lock_holder_heartbeat_age_seconds"))),
		column{title: "New terms", query: termsInRange(), width: 95},
		secondsColumn("Lock free for", secondsInRange("leader_lock_unheld_seconds_total")),
	)
}
