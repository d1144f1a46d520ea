package dashboards

import (
	"fmt"

	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// Panels about the leader of one deployment.

func leadersPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Leaders now", unit: units.NoUnit, states: leaders(),
		queries: []query{instantQuery("{{deployment}} {{election}}", leaderState())},
		description: "How many replicas claim to lead: 1 in normal operation. The panel also shows if the claims " +
			"contradict the lock. It can be red for a few check intervals during a handover. If Prometheus scrapes " +
			"only the exporter, a holder that leads counts as one leader, and a second one goes unnoticed.",
	}.statRows()
}

func objectivePanel() *dashboard.PanelBuilder {
	return panel{
		title: "One leader, last 30 days", unit: units.PercentUnit, states: neutralCount(),
		queries: []query{instantQuery("{{deployment}} {{election}}", shareOfTimeWithOneLeader())},
		description: "Share of the time in which exactly one replica claimed to lead. It covers only as much of the " +
			"30 days as Prometheus keeps. The value is unknown if " +
			"Prometheus does not have the rules of this project, which record it. It misses short gaps and overlaps: see " +
			"\"Time with one leader\".",
	}.stat().Decimals(2)
}

func termPanel() *dashboard.PanelBuilder {
	return panel{
		title:       "Current term",
		description: "Which session holds the lock, and since when, according to pg_locks. Faults come first.",
	}.table(
		[]label{
			{"holder", "Holder", 0},
			{"client_addr", "Address", 130},
			{"datname", "Database", 120},
			{"election", "Election", 90},
			{"application_name", "", 0},
			{"deployment", "", 0},
			{"target", "", 0},
			{"lock", "", 0},
		},
		column{title: "Since", query: term(", client_addr"), unit: units.DatetimeISO, width: 170},
		column{title: "Waiting", query: usedDatabases(perLock("leader_lock_waiters")), width: 80},
		column{title: "Leads", query: usedDatabases(verdict()), states: leadsState(), sorts: true, width: 85},
		column{
			title: "Term age", query: perLock("leader_lock_term_age_seconds"), unit: units.Seconds, decimals: 1, width: 110,
		},
		column{title: "Name", hidden: true, query: currentHolder()}, // for the label holder
	)
}

func sessionPanel() *dashboard.PanelBuilder {
	// Grafana 12 shows no text in an empty table, so the text gets a row.
	const orNote = `
or on () label_replace(vector(NaN), "target", "the lock is free, or its holder is unknown", "", "")`
	return panel{
		title: "Session that holds the lock",
		description: "The backend that holds the lock in PostgreSQL. \"Foreign\" means that its application_name is not an " +
			"expected one. Without details, the exporter's role lacks pg_read_all_stats.",
	}.table(
		[]label{
			{"target", "Target", 0},
			{"usename", "User", 100},
			{"election", "Election", 90},
			{"deployment", "", 0},
			{"datname", "", 0},
			{"lock", "", 0},
		},
		column{title: "PID", query: perHolder("leader_lock_holder_pid", "usename") + orNote, unit: units.NoUnit, width: 80},
		column{
			title: "Started", query: "1000 * " + perLock("leader_lock_holder_backend_start_timestamp_seconds"),
			unit: units.DatetimeISO, width: 170,
		},
		column{title: "Details", query: perLock("leader_lock_holder_visible"), states: visibleState(), width: 80},
		column{title: "Foreign", query: foreign(), states: foreignState(), width: 95},
	)
}

func replicasPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Who leads", unit: units.NoUnit, states: replicaRole(),
		queries: []query{rangeQuery("{{replica}} {{election}}", relevantReplicas())},
		description: "Which replica claims to lead. Exactly one bar of each election should be green at any time. Two " +
			"green bars for more than two check intervals are an error. \"Unknown\" means that Prometheus does not scrape the " +
			"replica.",
	}.timeline()
}

func lockPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Who holds the lock", unit: "string",
		queries: []query{rangeQuery("{{holder}}", holderInStep()), instantQuery("{{holder}}", holderColors())},
		description: "Which session holds the lock according to pg_locks, with one row per election and one colour per " +
			"session. Compare it with the panel below. It is red if nobody or several sessions hold the lock, or if the " +
			"holder does not lead. It is grey if the exporter does not know. " +
			"A short fault colours a whole step of the time axis.",
	}.names("holder")
}

func claimsAndHoldersPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Leaders and lock holders", unit: units.Short, softMax: new(1.0),
		queries: []query{
			rangeQuery("replicas that claim to lead {{election}}", worstInStep(claims())).in(blue),
			rangeQuery("sessions that hold the lock {{election}}",
				worstInStep(maxByElection(lockSelector("leader_lock_holders")))).in(purple),
			rangeQuery("replicas that wait for earlier transactions {{election}}",
				maxByElection(highestInStep(selector("plexsphere_background_leader_waiting")))).in(yellow),
			rangeQuery("refused transactions {{election}}",
				fmt.Sprintf("sum by (deployment, election) (increase(%s[$__rate_interval]))",
					selector("plexsphere_background_leader_refused_transactions_total"))).in(red),
			rangeQuery("failed attempts of standby replicas {{election}}",
				fmt.Sprintf("sum by (deployment, election) (increase(%s[$__rate_interval]))",
					selector("plexsphere_background_leader_failed_attempts_total"))).in(orange),
			rangeQuery("holders that lead {{election}}", worstInStep(holderLeads())).in(green),
		},
		description: "The first two lines and the last are 1, except during a handover. The others are 0. " +
			"A new leader waits until the guarded transactions of the old one have ended. PostgreSQL refuses those that " +
			"come too late. Refusals and failed attempts are totals of at least four minutes. Other points show the " +
			"worst value since the previous one.",
	}.lines()
}

func heartbeatPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Heartbeat age", unit: units.Seconds,
		queries: []query{
			rangeQuery("{{target}} {{datname}} {{election}}", perLock("leader_lock_holder_heartbeat_age_seconds")),
			rangeQuery("the server ends the session", "vector(4 * ${check_interval})").in(red),
		},
		description: "Time since the last statement of the lock holder. In normal operation, this is at most one check " +
			"interval. After four, the server ends the session. Select the replicas' check interval above. The line is " +
			"missing while the lock is free, and if the exporter's role lacks pg_read_all_stats.",
	}.lines()
}

func rangePanel() *dashboard.PanelBuilder {
	return panel{
		title: "In this time range",
		description: "The exporter counts these at each poll, so they include changes between two scrapes. They do not " +
			"include the time in which it could not reach the server. When the exporter starts, it counts the current term as " +
			"new.",
	}.table(
		[]label{{"election", "Election", 0}, {"deployment", "", 0}},
		column{title: "New terms", query: termsInRange(), width: 95},
		secondsColumn("No holder", secondsInRange("leader_lock_unheld_seconds_total")),
		secondsColumn("Several holders", secondsInRange("leader_lock_multiple_holders_seconds_total")),
	)
}

func handoverPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Handovers", unit: units.Seconds, queries: []query{rangeQuery("{{le}}", handovers())},
		description: "How long the lock was free between two terms. Each column covers at least one minute and is empty if " +
			"there was no handover.",
	}.heatmap()
}

func sharePanel() *dashboard.PanelBuilder {
	return panel{
		title: "Time without exactly one holder", unit: units.PercentUnit, softMax: new(0.1),
		queries: []query{
			rangeQuery("no holder {{election}}", share("leader_lock_unheld_seconds_total")).in(orange),
			rangeQuery("several holders {{election}}", share("leader_lock_multiple_holders_seconds_total")).in(red),
		},
		description: "Share of the time in which the lock had no holder or several. Both lines are 0 except during a " +
			"handover. Time in which the exporter could not reach the server counts as neither.",
	}.lines()
}

func alertsPanel() *dashboard.PanelBuilder {
	return panel{
		title: "Alerts", unit: units.NoUnit, states: alertState(), hasGaps: true,
		queries: []query{rangeQuery("{{alertname}}", alertsByName())},
		description: "Which of this project's alerts fired, and when. The bar \"none\" means that no alert fired. It " +
			"is missing if Prometheus does not have the rules.",
	}.timeline()
}
