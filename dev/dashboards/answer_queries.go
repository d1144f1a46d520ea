package dashboards

import (
	"fmt"
	"strings"
)

// Queries of the first screen. An answer is a text in the label answer. Its value is 1 if it is good news, 0 if it is
// bad, and -1 if it is unknown.

func answer(text, expr string) string {
	return fmt.Sprintf(`label_replace(%s, "answer", %q, "", "")`, expr, text)
}

func answerFrom(label, expr string) string {
	return fmt.Sprintf(`label_replace(%s, "answer", "$1", %q, "(.*)")`, expr, label)
}

// orUnknown returns the first expression that has a result. Without any result, the panel would have no text.
func orUnknown(exprs ...string) string {
	return strings.Join(append(exprs, answer(unknown, "vector(-1)")), "\nor on ()\n")
}

// leaderName answers for each election, faults first. The label prefix introduces an election that has a name. The
// letters of more than four answers would be too small.
func leaderName() string {
	return fmt.Sprintf(`sort(bottomk(4, label_replace(%s, "prefix", "$1: ", "election", "(.+)")))`, orUnknown(firstOf(
		answer("several leaders", "0 * ("+claims()+" > 1)"),
		answer("leader without the lock", withoutTheLock()),
		answer("no leader", withoutLeader()),
		answer("no replica is scraped", "0 * ("+vanished()+")"),
		answerFrom("holder", holderName()),
		answerFrom("replica", replicas()+" == 1"),
		answer(unknown, "-group by (deployment, election) ("+lockSelector("leader_lock_terms_total")+")"),
	)))
}

// standbys counts the replicas that do not lead, and have not failed to ask for the lock lately. idelta covers long
// scrape intervals.
func standbys() string {
	return fmt.Sprintf(`count by (deployment, election) (
  %[1]s == 0
  unless on (deployment, election, instance) (increase(%[2]s[2m]) > 0 or idelta(%[2]s[5m]) > 0)
)
or 0 * %[3]s`, claimsByReplica(), selector("plexsphere_background_leader_failed_attempts_total"), claims())
}

// lateness is the time since each loop was due, according to its leader. A pass that runs within its time limit is not
// late, unless earlier passes have failed. Older replicas only say when the pass was due. The alert also knows of work
// that each handover postpones or cuts short. The exporter knows of a job that the leader lacks, but no time limit.
func lateness() string {
	return fmt.Sprintf(`max by (deployment, loop) (
  Inf * %[1]s
  or (
    0 * (time() - (%[2]s or %[3]s) < %[4]s and %[5]s == 1)
      unless %[6]s > 0 unless on (deployment, loop) %[7]s
    or time() - %[3]s
  ) unless on (deployment, instance) %[8]s == 0
  or Inf * %[9]s unless on (deployment, loop) %[5]s == 1
)`, loopAlert("Overdue"), loopSelector("pass_start_timestamp_seconds"), loopSelector("due_timestamp_seconds"),
		loopSelector("timeout_seconds"), loopSelector("running"), loopSelector("consecutive_failures"),
		loopAlert("Failing"), leads(), jobsIn(`="overdue"`))
}

// grace is how many seconds work may be late. The exporter allows a job the same.
const grace = "900"

func numberOfOverdueLoops() string {
	return fmt.Sprintf("sum by (deployment) (%s > bool %s)", lateness(), grace)
}

func overdueNames() []query {
	return namesOrNone("loop", lateness()+" > "+grace, onLeader("due_timestamp_seconds"))
}

// failures selects work whose last attempt has failed, and workers that have used up their restarts. The alert also
// knows of loops that fail only most of the time, and of replicas that do not count failures in a row.
func failures() string {
	return fmt.Sprintf(`
  %s > 0 unless on (deployment, instance) %s == 0
  or %s
  or %s
  or %s == 1
`, loopSelector("consecutive_failures"), leads(), jobsIn(`=~"failing|interrupted"`), loopAlert("Failing"),
		selector("plexsphere_worker_exhausted"))
}

// reportsFailures has a result if a leader would report a failure. Only then is it good news that nothing fails.
func reportsFailures() string {
	return fmt.Sprintf("%s and on (deployment, instance) %s == 1", loopSelector("consecutive_failures"),
		selector("plexsphere_background_leader"))
}

func numberOfFailing() string {
	return fmt.Sprintf(`count by (deployment) (group by (deployment, loop, worker) (%s))
or 0 * group by (deployment) (%s)`, failures(), reportsFailures())
}

// noReplica has a result if Prometheus scrapes no replica.
func noReplica() string { return "absent(" + selector("plexsphere_background_leader") + ")" }

// failingNames names the work that fails, in the labels loop and worker. While unwatched has a result, it adds the note
// and does not say "none".
func failingNames(note, unwatched string) []query {
	first, more := limitNames("loop, worker", failures())
	names := orUnknown(first+"\nor "+answer(note, "-"+unwatched), answer("none", "group("+reportsFailures()+")"))
	return []query{instantQuery("{{loop}}{{worker}}{{answer}}", names), more}
}

func alertNames() []query { return namesOrNone("alertname", firingAlerts(), hasRules()) }

// namesOrNone answers with the label of each fault. It says "none" only if the evidence has a result.
func namesOrNone(label, faults, evidence string) []query {
	first, more := limitNames(label, faults)
	names := orUnknown(answerFrom(label, first), answer("none", "group("+evidence+")"))
	return []query{instantQuery("{{answer}}", names), more}
}

// mostNames is how many names a list has room for, beside a note and the number of the other names.
const mostNames = 6

// limitNames returns up to mostNames of the faults, by these labels, and a query that counts the rest, if there is one.
func limitNames(labels, faults string) (first string, more query) {
	names := fmt.Sprintf("group by (%s) (%s)", labels, faults)
	return fmt.Sprintf("0 * topk(%d, %s)", mostNames, names),
		instantQuery("and {{more}} more", fmt.Sprintf(`0 * count_values("more", count(%s) - %d > 0)`, names, mostNames))
}
