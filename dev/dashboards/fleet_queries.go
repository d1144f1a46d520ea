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

// vanished has a value for each election that has lost all replicas. One without replicas in a deployment that has some
// was only renamed.
func vanished() string {
	return fmt.Sprintf("(%s unless on (deployment) %s)", maxByElection(recently("plexsphere_background_leader")), claims())
}

// rowOrder is 0 for an election that is broken or has vanished, 1 if its state is unknown or its deployment has another
// fault, and 2 if all is well.
func rowOrder() string {
	return fmt.Sprintf(`(%[1]s) == 1 and on (deployment) (%[2]s or %[3]s > 0 or %[4]s == 0)
or
2 * ((%[1]s) == bool 1)
or
0 * %[5]s
or
group by (deployment, election) (%[6]s)`,
		leaderState(), firingAlerts(), numberOfOverdueLoops(), serverUp(), vanished(), currentHolder())
}
