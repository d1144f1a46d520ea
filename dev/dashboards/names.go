package dashboards

import (
	"fmt"
	"strings"
)

// Queries that name replicas and lock holders.

// replicas is 1 for each replica that claims to lead, else 0.
func replicas() string { return byReplica(selector("plexsphere_background_leader")) }

// relevantReplicas omits replicas that are gone and did not lead in the time range. Each rollout leaves some behind.
func relevantReplicas() string {
	gauge := selector("plexsphere_background_leader")
	return fmt.Sprintf("%s\nand\n%s", replicas(),
		byReplica(fmt.Sprintf("max_over_time(%[1]s[$__range] @ end()) == 1 or %[1]s @ end()", gauge)))
}

// byReplica aggregates by the label replica, which has the value of the label pod. Without one, it has the address that
// Prometheus scrapes.
func byReplica(series string) string {
	return fmt.Sprintf(`max by (deployment, election, replica) (label_replace(
  label_replace(%s, "replica", "$1", "instance", "(.*)"),
  "replica", "$1", "pod", "(.+)"
))`, series)
}

// named adds the label holder to series with an application_name. An elector writes the name of its replica after the
// last slash.
func named(expr string) string {
	return fmt.Sprintf(`label_replace(
  label_replace(%s, "holder", "session without a name", "", ""),
  "holder", "$1", "application_name", "(?:.*/)?(.+)"
)`, expr)
}

// Values of the label holder while the lock has no leader.
const (
	nobody          = "nobody"
	severalSessions = "several sessions"
	notLeading      = "holder does not lead"
)

// currentHolder returns one series per election, with the name of the session that holds the lock in the label holder.
func currentHolder() string {
	return firstOf(
		called(severalSessions, maxByElection(lockSelector("leader_lock_holders"))+" > 1"),
		holderName(),
		called(nobody, lockHeld()+" == 0"),
		unknownHolder(),
	)
}

// holderInStep is like currentHolder, but a fault since the previous point of the timeline replaces the name.
func holderInStep() string {
	lowest := func(metric string) string { return maxByElection(worstDatabases(lowestInStep(lockSelector(metric)))) }
	return firstOf(
		called(severalSessions, maxByElection(highestInStep(lockSelector("leader_lock_holders")))+" > 1"),
		called(nobody, lowest("leader_lock_held")+" == 0"),
		called(notLeading, lowest("leader_lock_led")+" == 0"),
		holderName(),
		unknownHolder(),
	)
}

// firstOf returns for each election the first expression that has a result.
func firstOf(exprs ...string) string { return strings.Join(exprs, "\nor on (deployment, election)\n") }

func called(holder, expr string) string {
	return fmt.Sprintf(`label_replace(%s, "holder", %q, "", "")`, expr, holder)
}

func holderName() string {
	return named(fmt.Sprintf("max by (deployment, election, application_name) (%s)",
		worstDatabases(lockSelector("leader_lock_holder_info"))))
}

// unknownHolder fills the time in which the exporter does not answer.
func unknownHolder() string {
	return called(unknown,
		maxByElection(fmt.Sprintf("last_over_time(%s[$__range])", lockSelector("leader_lock_terms_total"))))
}

// holderColors returns one series for each value of the label holder in the time range, with its color in the label
// color. The eight newest holders have a color each, and older ones share one.
func holderColors() string {
	seen := fmt.Sprintf("max by (application_name) (max_over_time(timestamp(%s)[$__range:$__interval]))",
		lockSelector("leader_lock_holder_info"))
	var colors []string
	for _, s := range []state{{0, nobody, red}, {0, severalSessions, red}, {0, notLeading, red}, {0, unknown, grey}} {
		name := fmt.Sprintf(`label_replace(vector(0), "application_name", %q, "", "")`, s.text)
		colors = append(colors, colored(name, s.color))
	}
	for i, color := range []string{
		green, blue, purple, yellow, orange, "super-light-green", "super-light-blue", "super-light-purple",
	} {
		colors = append(colors, colored(fmt.Sprintf("topk(%d, %s)", i+1, seen), color))
	}
	colors = append(colors, colored(seen, "dark-purple"))
	return named(strings.Join(colors, "\nor on (application_name)\n"))
}

func colored(expr, color string) string {
	return fmt.Sprintf(`label_replace(%s, "color", %q, "", "")`, expr, color)
}
