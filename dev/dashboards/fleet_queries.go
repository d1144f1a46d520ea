package dashboards

import "fmt"

// Queries that count and sort deployments.

// deployments is the number of deployments in which the leaderState of an election meets the condition. It is 0 instead
// of absent if there is none.
func deployments(condition string) string {
	return fmt.Sprintf("count(count by (deployment) ((%s) %s)) or 0 * count(%s)", leaderState(), condition, claims())
}

// healthyDeployments is the number of deployments in which each election has one leader.
func healthyDeployments() string {
	return fmt.Sprintf("sum(min by (deployment) ((%s) == bool 1))", leaderState())
}

func allDeployments() string { return fmt.Sprintf("count(%s)", knownDeployments()) }

// unscrapedDeployments is the number of known deployments whose replicas are not scraped.
func unscrapedDeployments() string {
	return fmt.Sprintf("count(%s unless on (deployment) %s) or 0 * count(%[2]s)", knownDeployments(), claims())
}

// knownDeployments has a value for each deployment whose replicas or exporter were scraped recently.
func knownDeployments() string {
	return fmt.Sprintf("count by (deployment) (%s or %s)", recently("plexsphere_background_leader"),
		recently("leader_lock_up"))
}

// recently also returns series that have ended. It looks back as far as the alert BackgroundLeaderMissing.
func recently(metric string) string { return fmt.Sprintf("last_over_time(%s[6h])", selector(metric)) }

// rowOrder is 0 for an election that is broken or has lost all replicas, 1 if its state is unknown, and 2 if it has one
// leader. An election without replicas in a deployment that has some was only renamed.
func rowOrder() string {
	return fmt.Sprintf(`2 * ((%s) == bool 1)
or
0 * %s unless on (deployment) %s
or
group by (deployment, election) (%s)`,
		leaderState(), maxByElection(recently("plexsphere_background_leader")), claims(), currentHolder())
}
