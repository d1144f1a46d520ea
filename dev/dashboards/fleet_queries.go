package dashboards

import "fmt"

// Queries that count and sort deployments.

// deployments is the number of deployments in which an election has the fault. It is 0 instead of absent if there is
// none.
func deployments(fault string) string {
	return fmt.Sprintf("count(count by (deployment) (\n%s\n))\nor 0 * count(%s)", fault,
		selector("plexsphere_background_leader"))
}

// leaderlessDeployments leaves out elections with more claims than holders, which count as other faults.
func leaderlessDeployments() string {
	return deployments(fmt.Sprintf("%s\nunless %s\n  > %s", withoutLeader(), claims(), lockHeld())) +
		fmt.Sprintf("\nor 0 * count(%s)", lockSelector("leader_lock_held"))
}

// healthyDeployments is the number of deployments in which each election is known to have one leader.
func healthyDeployments() string {
	return fmt.Sprintf("sum(min by (deployment) (\n%s\nor %s == bool 1\nor 0 * %s\n))", noHolderLeads(), leaderCount(),
		maxByElection(lockSelector("leader_lock_terms_total")))
}

func allDeployments() string { return fmt.Sprintf("count(%s)", knownDeployments()) }

// unscrapedDeployments is the number of known deployments whose replicas are not scraped. It leaves out those that had
// no scraped replicas lately either, while their exporter reaches a primary.
func unscrapedDeployments() string {
	return fmt.Sprintf(`count(%s
unless on (deployment) (
  %s == 0
  unless on (deployment) %s
))
or 0 * %s`, unscraped(), selector("leader_lock_database_in_recovery"), recently("plexsphere_background_leader"),
		allDeployments())
}

// unscraped has a value for each known deployment whose replicas are not scraped.
func unscraped() string {
	return fmt.Sprintf("%s unless on (deployment) %s", knownDeployments(), selector("plexsphere_background_leader"))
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
	return fmt.Sprintf("%s\nunless on (deployment) %s", maxByElection(recently("plexsphere_background_leader")),
		selector("plexsphere_background_leader"))
}

// rowOrder is 0 for an election that is broken or has vanished, 1 if its state is unknown or its deployment has another
// fault, and 2 if all is well.
func rowOrder() string {
	return fmt.Sprintf(`# 0: not exactly one leader
%[1]s
or 0 * (%[11]s != 1)
or 0 * (%[3]s)
# 1: another fault
or %[2]s and on (deployment) (
%[4]s
or %[5]s == 0
or %[6]s > %[7]s
or (%[10]s)
)
# 2: all is well
or 2 * %[2]s
# 1: unknown
or group by (deployment, election) (%[8]s or last_over_time(%[9]s[$__range]))`,
		noHolderLeads(), leaderCount(), vanished(), firingAlerts(), serverUp(), lateness(), grace,
		lockSelector("leader_lock_held"), lockSelector("leader_lock_terms_total"), failures(), claims())
}
