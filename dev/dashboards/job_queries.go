package dashboards

import (
	"fmt"
	"strings"
)

// jobLabels identify a job. Two exporters that watch one database give one row.
const jobLabels = "election, datname, schemaname, loop"

// jobsIn selects the jobs for which the exporter's verdict meets the matcher, such as ="overdue".
func jobsIn(matcher string) string {
	return selectorWith("leader_job_state", ofLock+",verdict"+matcher)
}

// jobState is the worst of the jobStates that an exporter reports for each job. Series without a job are jobNotes.
// There is always a row, because Grafana 12 shows no text in an empty table.
func jobState() string {
	var states []string
	for _, s := range jobStates() {
		states = append(states, fmt.Sprintf("%v * %s", s.from, jobsIn(fmt.Sprintf("=%q", s.text))))
	}
	jobs := fmt.Sprintf("min by (%s) (\n  %s\n)", jobLabels, strings.Join(states, "\n  or "))
	return nameDefaultElection(jobs) + fmt.Sprintf(`
or (max by (datname, schemaname) (%s) == 0) - 2
or (max by (datname, schemaname) (%s) == 0) - 1
or 0 * max(%s > 0)
or on () vector(-3)`,
		selector("leader_jobs_readable"), selector("leader_jobs_attempts_readable"), selector("leader_jobs_omitted"))
}

// jobTime is a timestamp of each job, in milliseconds.
func jobTime(name string) string {
	return fmt.Sprintf("1000 * max by (%s) (%s)", jobLabels, lockSelector("leader_job_"+name+"_timestamp_seconds"))
}
