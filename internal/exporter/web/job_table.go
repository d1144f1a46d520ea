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

// jobTable has the jobs of one election in one database.
type jobTable struct {
	Jobs   []jobs.Job // problems first
	Now    time.Time  // by the server's clock
	Advice advice     // only for an election without a card

	rows         int
	hasOneLeader bool
}

// Trouble says how many jobs have problems, or else how many are late. It is empty if none is, also for a nil table.
func (t *jobTable) Trouble() string {
	if t == nil {
		return ""
	}

	problems := t.count(jobtable.State.IsProblem)
	late := t.count(func(s jobtable.State) bool { return s == jobtable.Late })
	switch {
	case problems == 1:
		return "1 job has a problem"
	case problems > 1:
		return fmt.Sprint(problems, " jobs have problems")
	case late == 1:
		return "1 job is late"
	case late > 1:
		return fmt.Sprint(late, " jobs are late")
	default:
		return ""
	}
}

func (t *jobTable) count(isCounted func(jobtable.State) bool) (n int) {
	for i := range t.Jobs {
		if isCounted(t.Jobs[i].Shown) {
			n++
		}
	}
	return n
}

// tone is that of the most urgent job.
func (t *jobTable) tone() tone { return t.Tone(t.Jobs[0]) }

// Class returns the class that a card gets for these jobs. It is empty unless they are in trouble.
func (t *jobTable) Class() string {
	switch {
	case t.Trouble() == "":
		return ""
	case t.tone() == toneBad:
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
		return "in " + age(at, t.Now)
	}
	return age(t.Now, at) + " ago"
}

// Tone returns the colour of a job's state. Only a replica knows how long a run may take, so a long one is not green.
// It counts from the due time, because each rollout begins a run that hangs anew. Without a leader, no job is
// green, even if it is not due yet.
func (t *jobTable) Tone(j jobs.Job) tone {
	switch {
	case j.State.IsProblem():
		return toneBad
	case j.Shown == jobtable.Late, j.State == jobtable.Paused, j.Running && t.Now.Sub(j.NextDue) > jobtable.OverdueAfter:
		return toneUnsure
	case !t.hasOneLeader:
		return toneNeutral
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
