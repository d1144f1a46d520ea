package dashboards

import (
	"fmt"

	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// What the two witnesses say now. No query merges them into one verdict.
const (
	// replicasSay counts a replica once, even if it is scraped twice.
	replicasSay = `sum by (deployment, election) (
  max by (deployment, election, instance) (plexsphere_background_leader{})
)`
	// databaseSays falls back on the lock, because sql_exporter only knows whether it is held.
	databaseSays = `max by (deployment, election) (leader_lock_led{} or leader_lock_held{})`
	unreachable  = `max by (deployment, target) (leader_lock_up{}) == 0`
	// standbys leaves out replicas that have failed to ask for the lock lately.
	standbys = `sum by (deployment, election) (min by (deployment, election, instance) (
  0 * (idelta(plexsphere_background_leader_failed_attempts_total{}[5m]) > 0 and plexsphere_background_leader{})
  or plexsphere_background_leader{} == bool 0
))`
)

// lostDatabases is 0 for each database that has had a leader, and has none by this measure while another one leads. As
// in BackgroundLeaderMissing, databases of one name count as one, and a scraped replica that leads answers for all.
func lostDatabases(led string) string {
	return `max by (deployment, election, datname) (` + led + ` and leader_lock_led_seconds_total{} > 0) == 0
and on (deployment, election) leader_lock_led{} == 1
unless on (deployment, election) plexsphere_background_leader{} >= 1`
}

// leaderNames asks the database, and the replicas where the database is unknown.
func leaderNames(ask func(legend, expr string) query) []query {
	const leading = `leader_lock_holder_info{} unless on (election, instance, target, datname) leader_lock_led{} == 0`
	return []query{
		ask("{{holder}}"+ofElection, "max by (election, holder) ("+named(leading)+")"),
		ask("{{instance}}"+ofElection, "max by (election, instance) ("+byPod(`plexsphere_background_leader{} >= 1`)+
			")\nunless on (election) leader_lock_held{}"),
	}
}

func replicasSayPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Replicas say", unit: units.NoUnit, states: leaders(), missing: "not scraped",
		queries:     []query{instantQuery("{{deployment}}"+ofElection, replicasSay)},
		description: "The sum of plexsphere_background_leader. During a handover, it can be 0 or 2 for a scrape or two.",
	}.tiles()
}

func databaseSaysPanel() *dashboard.PanelBuilder {
	lost := fmt.Sprintf(`0 * count_values by (deployment, election) ("count", count by (deployment, election) (%s))`,
		lostDatabases("leader_lock_led{}"))
	return panel{
		title: "Database says", unit: units.NoUnit, states: leaders(),
		queries: []query{
			instantQuery("{{deployment}}"+ofElection, databaseSays),
			instantQuery("in {{count}} of the databases"+ofElection, lost),
			instantQuery("{{count}} of the servers", `-count_values("count", count(`+unreachable+`))`),
		},
		description: "Whether a leader holds the lock, according to pg_locks. The database cannot see a second leader.",
	}.tiles()
}

func leaderNamePanel() *dashboard.PanelBuilder {
	return panel{
		title: "Leader", queries: leaderNames(instantQuery),
		description: "The holder of the lock, if it leads. Without an exporter, the replica that says so.",
	}.names(quiet, 16, 4, "nobody seen", `more in "Current term"`)
}

func standbysPanel() *dashboard.PanelBuilder {
	return countPanel("Standbys", "min("+standbys+")", reserve(),
		"How many replicas could take over, in the election that has the fewest. Workers that share a port count as one "+
			"replica.")
}

func countPanel(title, expr string, states []state, description string) *dashboard.PanelBuilder {
	return panel{
		title: title, unit: exactCount, states: states, description: description,
		queries: []query{instantQuery(title, expr)},
	}.stat()
}
