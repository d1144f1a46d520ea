package web

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/health"
	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/jobtable"
)

// A table has up to maxTableJobs rows. All tables share maxPageJobs, but each gets at least minTableJobs.
const (
	minTableJobs = 3
	maxTableJobs = 50
	maxPageJobs  = 500
)

// jobTable is a [health.JobTable], cut to the size of the page.
type jobTable struct {
	*health.JobTable
	rows int
}

func newJobTable(table *health.JobTable, report *health.Report) *jobTable {
	return &jobTable{table, max(minTableJobs, min(maxTableJobs, maxPageJobs/report.JobTables))}
}

// Class returns the class that a card gets for these jobs. It is empty unless they are in trouble.
func (t *jobTable) Class() string {
	switch {
	case t.Trouble() == "":
		return ""
	case t.Worst() == health.Bad:
		return "troubled"
	default:
		return "late"
	}
}

// HasSeveralSchemas reports whether the name alone may not identify a job.
func (t *jobTable) HasSeveralSchemas() bool {
	return slices.ContainsFunc(t.Jobs, func(j jobs.Job) bool { return j.Schema != t.Jobs[0].Schema })
}

// Shown returns the jobs that get a row.
func (t *jobTable) Shown() []jobs.Job { return t.Jobs[:min(len(t.Jobs), t.rows)] }

// More returns the number of jobs that get no row.
func (t *jobTable) More() int { return len(t.Jobs) - len(t.Shown()) }

// Counts says how many jobs are in each state, such as "1 failing, 12 ok".
func (t *jobTable) Counts() string {
	var states []jobtable.State
	count := make(map[jobtable.State]int)
	for _, job := range t.Jobs {
		count[job.Shown]++
		if !slices.Contains(states, job.Shown) {
			states = append(states, job.Shown)
		}
	}

	var parts []string
	for _, state := range states {
		parts = append(parts, fmt.Sprint(count[state], " ", state))
	}
	return strings.Join(parts, ", ")
}

// Relative says how far a time is from now, such as "in 3 hours".
func (t *jobTable) Relative(at time.Time) string {
	if at.After(t.Now) {
		return "in " + status.Duration(at.Sub(t.Now).Seconds())
	}
	return status.Duration(t.Now.Sub(at).Seconds()) + " ago"
}

// took formats the length of an attempt.
func took(seconds float64) string {
	if seconds < 1 {
		return fmt.Sprintf("%.0f ms", max(1, 1000*seconds))
	}
	return status.Duration(seconds)
}
