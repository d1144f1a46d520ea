package dashboards

import (
	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// Panels that count and list all deployments.

func countDeployments(expr string) string { return "count(group by (deployment) (" + expr + "))" }

func deploymentsPanel() *dashboard.PanelBuilder {
	return countPanel("Deployments", countDeployments("plexsphere_background_leader{} or leader_lock_up{}"),
		[]state{{0, "", plain}}, "How many deployments Prometheus scrapes a replica or an exporter of.")
}

func unhealthyPanel() *dashboard.PanelBuilder {
	options := statOptions(common.BigValueColorModeValue, 20)
	options.TextMode = common.BigValueTextModeValueAndName
	return panel{
		title: "Without exactly one leader", unit: "suffix:deployments",
		states: []state{{0, "0 deployments", plain}, {1, "1 deployment", red}, {2, "", red}},
		queries: []query{
			instantQuery("replicas say", countDeployments(replicasSay+" != 1")+"\nor 0 * count(plexsphere_background_leader{})"),
			instantQuery("database says", countDeployments(databaseSays+" == 0")+"\nor 0 * count(leader_lock_held{})"),
		},
		description: "How many deployments have an election with no leader or several, according to each witness that " +
			"answers. A single database without a leader shows only among the problems.",
	}.stat().Options(options)
}

// fleetPanel names one holder at most, because Grafana would give each further one a row without the other columns.
func fleetPanel() *dashboard.PanelBuilder {
	const holders = `count by (deployment, election) (
  max by (deployment, election, datname, application_name) (leader_lock_holder_info{})
)`
	return panel{
		title: "Who leads", emptyLabel: "-",
		description: "One row for each election. \"Leaderless DBs\" counts databases that have lost their leader while " +
			"another has one. Gaps and overlaps are totals for the time range. \"Leads for\" is the time of the newest " +
			"leader. Click a name for details.",
	}.table(
		[]label{{"deployment", "Deployment", 0}, {"election", "Election", 90}, {"holder", "Lock holder", 275}},
		column{title: "Replicas say", query: replicasSay, states: leaders(), missing: "not scraped", width: 115},
		column{title: "Database says", query: databaseSays, states: leaders(), width: 125},
		column{
			title: "Leaderless DBs", states: faultCount(), missing: "-", width: 130,
			query: "count by (deployment, election) (" + lostDatabases("leader_lock_led{}") + ")",
		},
		column{title: "Standbys", query: standbys, states: reserve(), width: 95},
		column{title: "Past gaps", query: gapsInRange, states: faultCount(), width: 95},
		column{title: "Past overlaps", query: overlapsInRange, states: faultCount(), width: 120},
		column{
			title: "Leads for", unit: units.Seconds, missing: "-", width: 100,
			query: "min by (deployment, election) (leader_lock_term_age_seconds{})",
		},
		column{
			title: "Holder", hidden: true,
			query: "max by (deployment, election, holder) (" + named("leader_lock_holder_info{}") + ")\n" +
				"and on (deployment, election) " + holders + " == 1",
		},
		column{
			title: "Holders", hidden: true,
			query: `label_replace(` + holders + ` > 1, "holder", "several holders", "", "")`,
		},
	).WithTransformation(sortBy("Deployment")).OverrideByName("Deployment", linkToDeployment())
}
