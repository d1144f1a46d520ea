package web

import (
	"fmt"
	"slices"
	"strings"
	"time"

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

// jobTable has the jobs of one election in one database.
type jobTable struct {
	Deployment string     // see [lockRow.Deployment]
	Jobs       []jobs.Job // problems first
	Now        time.Time  // by the server's clock
	rows       int
}

// jobNotes has the problems with reading jobs that stand under one lock.
type jobNotes struct {
	Shown []jobs.Problem
	More  int
}

// addJobs puts the jobs of each election under its lock. Jobs whose lock is not on the page get a place of their own.
func (p *page) addJobs(readers []*jobs.Reader) {
	type election struct{ target, datname, key string }
	var order []election
	tables := make(map[election]*jobTable)
	for _, reader := range readers {
		list := reader.List()
		for _, problem := range list.Problems {
			p.addJobsProblem(problem)
		}

		for _, job := range list.Jobs {
			e := election{job.Target, job.Datname, job.Key}
			if tables[e] == nil {
				tables[e] = &jobTable{Now: list.Now}
				order = append(order, e)
			}
			tables[e].Jobs = append(tables[e].Jobs, job)
		}
	}

	deployments := make(map[string]string)
	for _, row := range p.Locks {
		deployments[row.Target] = row.Deployment()
	}

	for e, table := range tables {
		slices.SortStableFunc(table.Jobs, func(a, b jobs.Job) int { return b.Shown.Urgency() - a.Shown.Urgency() })
		table.Deployment = deployments[e.target]
		table.rows = max(minTableJobs, min(maxTableJobs, maxPageJobs/len(tables)))
		p.troubledJobs += table.troubled()
	}

	for i := range p.Locks {
		row := &p.Locks[i]
		e := election{row.Target, row.Datname, row.Key}
		row.Jobs = tables[e]
		delete(tables, e)
	}

	const most = 20 // the owner of the table decides how many elections it has
	for _, e := range order {
		switch {
		case tables[e] == nil:
		case len(p.OtherJobs) < most:
			p.OtherJobs = append(p.OtherJobs, tables[e])
		default:
			p.OmittedJobs += len(tables[e].Jobs)
		}
	}
}

// addJobsProblem puts the problem under a lock in its database, or else under the first lock of its target.
func (p *page) addJobsProblem(problem jobs.Problem) {
	const most = 5
	isOfTarget := func(l lockRow) bool { return l.Target == problem.Target }
	i := slices.IndexFunc(p.Locks, func(l lockRow) bool { return isOfTarget(l) && l.Datname == problem.Datname })
	if i < 0 {
		i = slices.IndexFunc(p.Locks, isOfTarget)
	}
	if i < 0 || problem.Kind == jobs.Vague {
		return
	}

	if notes := &p.Locks[i].JobNotes; len(notes.Shown) < most {
		notes.Shown = append(notes.Shown, problem)
	} else {
		notes.More++
	}
}

// jobsLead begins the sentence about a problem.
func jobsLead(p jobs.Problem) string {
	if p.Kind == jobs.Partial {
		return "Cannot show all about scheduled jobs"
	}
	return "Cannot show scheduled jobs"
}

// urgency is that of the most urgent job. It is 0 without jobs.
func (t *jobTable) urgency() int {
	if t == nil {
		return 0
	}
	return t.Jobs[0].Shown.Urgency()
}

// troubled returns the number of jobs whose work stands still.
func (t *jobTable) troubled() int {
	if n := slices.IndexFunc(t.Jobs, func(j jobs.Job) bool { return !j.State.IsProblem() }); n >= 0 {
		return n
	}
	return len(t.Jobs)
}

// Trouble says how many jobs have problems. It is empty if none has.
func (t *jobTable) Trouble() string {
	if t == nil {
		return ""
	}
	return trouble(t.troubled())
}

func trouble(jobs int) string {
	switch jobs {
	case 0:
		return ""
	case 1:
		return "1 job has a problem"
	default:
		return fmt.Sprint(jobs, " jobs have problems")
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
		return "in " + age(at, t.Now)
	}
	return age(t.Now, at) + " ago"
}

// Tone returns the colour of a job's state. Only a replica knows how long a run may take, so a long one is not green.
// It counts from the due time, because each rollout begins a run that hangs anew.
func (t *jobTable) Tone(j jobs.Job) tone {
	switch {
	case j.State.IsProblem():
		return toneBad
	case j.Shown == jobtable.Late, j.State == jobtable.Paused, j.Running && t.Now.Sub(j.NextDue) > jobtable.OverdueAfter:
		return toneUnsure
	default:
		return toneGood
	}
}

// took formats the length of an attempt.
func took(seconds float64) string {
	if seconds < 1 {
		return fmt.Sprintf("%.0f ms", max(1, 1000*seconds))
	}
	return status.Duration(seconds)
}
