package dashboards

import (
	"fmt"

	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
)

// query is a PromQL query of a panel.
type query struct {
	expr    string
	legend  string // the name of each series; may contain {{label}}
	instant bool   // an instant query for the end of the time range
	color   string // of its lines; empty means the colour of the panel
	format  prometheus.PromQueryFormat
}

// rangeQuery returns a query for the whole time range.
func rangeQuery(legend, expr string) query {
	return query{expr: expr, legend: legend, format: prometheus.PromQueryFormatTimeSeries}
}

// in returns the query with lines of this colour.
func (q query) in(color string) query {
	q.color = color
	return q
}

// instantQuery returns a query for the end of the time range.
func instantQuery(legend, expr string) query {
	return query{expr: expr, legend: legend, instant: true, format: prometheus.PromQueryFormatTimeSeries}
}

// Matchers for the dashboard variables. They use the regex format, because Grafana does not escape the value of a
// single-valued variable in any other format. Without escaping, a name with a dot or plus would match another
// deployment or none.
const (
	ofDeployment = "deployment=~`${deployment:regex}`"
	ofLock       = "lock=~`${lock:regex}`"
)

// selector selects a metric of the selected deployment.
func selector(metric string) string { return fmt.Sprintf("%s{%s}", metric, ofDeployment) }

// selectorWith selects a metric of the selected deployment with an additional matcher.
func selectorWith(metric, matcher string) string {
	return fmt.Sprintf("%s{%s,%s}", metric, ofDeployment, matcher)
}

// lockSelector selects a metric of the selected lock.
func lockSelector(metric string) string { return selectorWith(metric, ofLock) }

// lowestInStep is the lowest value since the previous point of a graph. Grafana widens the step with the time range, so
// a plain selector would miss a fault between two points. The selector after "or" covers a step without a sample.
func lowestInStep(series string) string {
	return fmt.Sprintf("(min_over_time(%[1]s[$__interval]) or %[1]s)", series)
}

// highestInStep is the counterpart of lowestInStep.
func highestInStep(series string) string {
	return fmt.Sprintf("(max_over_time(%[1]s[$__interval]) or %[1]s)", series)
}

// worstInStep is for a number that should be 1. It prefers 0, and then the highest value since the previous point.
func worstInStep(expr string) string {
	return fmt.Sprintf(`min_over_time((%[1]s)[$__interval:]) == 0
or
max_over_time((%[1]s)[$__interval:]) > 1
or
%[1]s`, expr)
}

// claimsByReplica is 1 for each replica that claims to lead, else 0. A replica counts once even if it is scraped twice.
func claimsByReplica() string {
	return fmt.Sprintf("max by (deployment, election, instance) (%s)", selector("plexsphere_background_leader"))
}

// claims is the number of replicas that claim to lead an election. It is absent if no replica is scraped.
func claims() string { return fmt.Sprintf("sum by (deployment, election) (%s)", claimsByReplica()) }

// maxByElection aggregates by election. If two exporters watch the same server, their values do not add up.
func maxByElection(expr string) string {
	return fmt.Sprintf("max by (deployment, election) (%s)", expr)
}

// worstDatabases keeps one database's leader from hiding that another has lost its own. While that is so, it drops the
// series of the databases that have a leader. As in the alert BackgroundLeaderMissing, databases of one name count as
// one, and a scraped replica that leads answers for all.
func worstDatabases(expr string) string {
	return fmt.Sprintf(`%[1]s
unless on (%[2]s) (%[3]s == 1 and on (deployment, election) (
  %[4]s > 0
  unless on (%[2]s) %[3]s == 1
  unless on (deployment, election) %[5]s == 1
))`, expr, "deployment, election, datname", lockSelector("leader_lock_led"), lockSelector("leader_lock_terms_total"),
		selector("plexsphere_background_leader"))
}

// usedDatabases drops the series of databases that never had a holder, if another one has a leader.
func usedDatabases(expr string) string {
	return fmt.Sprintf("%s\nunless on (%s) (%s == 0 and on (deployment, election) %s == 1)", expr, lockLabels,
		perLock("leader_lock_terms_total"), lockSelector("leader_lock_led"))
}

func lockHeld() string { return maxByElection(worstDatabases(lockSelector("leader_lock_held"))) }

// serverUp is 1 if each target answers one of its exporters.
func serverUp() string {
	return fmt.Sprintf("min by (deployment) (%s)", maxByTarget(selector("leader_lock_up")))
}

// verdict is 1 if the holder of a lock leads, else 0. Older exporters and sql_exporter only know whether it is held.
func verdict() string {
	return fmt.Sprintf("(%s or %s)", perLock("leader_lock_led"), perLock("leader_lock_held"))
}

func holderLeads() string { return maxByElection(worstDatabases(verdict())) }

// leaderCount is the number of leaders. If Prometheus scrapes no replica, a holder that leads counts as the only one.
// That does not hold for a deployment whose replicas have vanished.
func leaderCount() string {
	return fmt.Sprintf("(%s\nor %s\nunless on (deployment) (%s))", claims(), holderLeads(), vanished())
}

// ifLeading drops the series of locks whose holder does not lead.
func ifLeading(expr string) string {
	return fmt.Sprintf("%s unless on (%s) %s == 0", expr, lockLabels, perLock("leader_lock_led"))
}

// holderState is 1 if the holder leads, 0 if the lock is free, and -1 if its holder does not lead.
func holderState() string { return fmt.Sprintf("(2 * %s - %s)", holderLeads(), lockHeld()) }

// noHolderLeads is 0 for each election whose lock is free, or whose holder does not lead.
func noHolderLeads() string {
	return maxByElection(worstDatabases(fmt.Sprintf("(%s\nor on (deployment, election, target, datname) %s)",
		lockSelector("leader_lock_led"), lockSelector("leader_lock_held")))) + " == 0"
}

// leaderState is the number of leaders. Negative values mark contradictions: -1 means that a session holds the lock but
// no replica claims to lead, -2 that one replica leads without the lock, and -3 that one claims to lead but the holder
// does not.
func leaderState() string {
	return fmt.Sprintf(`# Nobody leads: -2 per claim, -1 if held
0 - sum by (deployment, election) (
  2 * %[1]s
  or %[2]s
) >= -3 and %[3]s
or (%[4]s == 0)
  - %[2]s
or %[5]s`, claimsByReplica(), lockHeld(), noHolderLeads(), claims(), leaderCount())
}

// withoutTheLock is 0 for each election whose only leader does not have the lock.
func withoutTheLock() string { return fmt.Sprintf("%s == 0\nand %s == 1", lockHeld(), claims()) }

// withoutLeader is 0 for each election in which the replicas or the exporter see no leader.
func withoutLeader() string { return fmt.Sprintf("%s == 0\nor %s", claims(), noHolderLeads()) }

// shareOfTimeWithOneLeader uses a recording rule of package alerts.
func shareOfTimeWithOneLeader() string {
	return maxByElection(fmt.Sprintf("avg_over_time(%s[30d])", selector("background_leader:exactly_one:bool")))
}

// lockLabels identify a watched lock.
const lockLabels = "deployment, election, target, datname, lock"

// perHolder is a metric of the lock with labels of its holder.
func perHolder(metric, labels string) string {
	return fmt.Sprintf(`max by (%[1]s, %[2]s) (%[3]s)
* on (%[1]s) group_left ()
max by (%[1]s) (%[4]s)`, lockLabels, labels, lockSelector("leader_lock_holder_info"), lockSelector(metric))
}

// term is the start time of the current term in milliseconds, with the name and labels of the lock holder.
func term(labels string) string {
	return named("1000 * " + perHolder("leader_lock_term_start_timestamp_seconds", "application_name"+labels))
}

// perLock aggregates a metric by lock.
func perLock(metric string) string {
	return fmt.Sprintf("max by (%s) (%s)", lockLabels, lockSelector(metric))
}

// foreign reports whether the lock holder is foreign. It is -1 if the exporter has no expected names, because the
// metric is then absent.
func foreign() string {
	return fmt.Sprintf("%s or %s * 0 - 1", perLock("leader_lock_foreign_holder"), perLock("leader_lock_holder_visible"))
}

// termsInRange is the number of new terms in the time range. It avoids increase(), which extrapolates, unless the
// exporter has restarted. After a restart, the exporter counts the current term again, so resets() is subtracted.
func termsInRange() string {
	return maxByElection(fmt.Sprintf(`
  max_over_time(%[1]s[$__range]) - min_over_time(%[1]s[$__range]) unless resets(%[1]s[$__range]) > 0
  or
  round(increase(%[1]s[$__range]) - resets(%[1]s[$__range]))
`, lockSelector("leader_lock_terms_total")))
}

// secondsInRange is the increase of a counter of seconds over the time range.
func secondsInRange(metric string) string {
	return maxByElection(fmt.Sprintf("increase(%s[$__range])", lockSelector(metric)))
}

// share is the share of the time in which a counter of seconds increased.
func share(metric string) string {
	return maxByElection(fmt.Sprintf("rate(%s[$__rate_interval])", lockSelector(metric)))
}

// ownAlerts matches the alerts of this project.
const ownAlerts = `alertname=~"Background(Leader|Loop|Worker).+|LeaderExporter.+"`

func firingAlerts() string { return selectorWith("ALERTS", `alertstate="firing",`+ownAlerts) }

// hasRules has a value if Prometheus evaluates the rules for the deployment. Only then is it good news that no alert
// fires. Which series the rules record depends on what is scraped, and on planned downtime.
func hasRules() string {
	return fmt.Sprintf("count by (deployment) (%s or %s or %s)", selector("background_leader:exactly_one:bool"),
		selector(anyGap), selectorWith("ALERTS", ownAlerts))
}

func numberOfFiringAlerts() string {
	return fmt.Sprintf("count by (deployment) (max by (deployment, alertname) (%s)) or 0 * %s", firingAlerts(),
		hasRules())
}

// alertsByName returns the alerts that fired in a step. Without any, it returns a series "none" with the value 0.
func alertsByName() string {
	return fmt.Sprintf(`max by (deployment, alertname) (%[1]s)
or
label_replace(0 * %[2]s unless on (deployment) %[1]s, "alertname", "none", "", "")`,
		highestInStep(firingAlerts()), hasRules())
}

// maxByTarget aggregates by the watched server.
func maxByTarget(expr string) string { return fmt.Sprintf("max by (deployment, target) (%s)", expr) }

// timeSince returns the time since a timestamp that the exporter has for each server.
func timeSince(timestamp string) string { return "time() - " + maxByTarget(selector(timestamp)) }

func pollFailures() string {
	return fmt.Sprintf("60 * max by (deployment, target, reason) (rate(%s[$__rate_interval]))",
		selector("leader_exporter_poll_failures_total"))
}
