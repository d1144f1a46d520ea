package health

import (
	"fmt"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
	"github.com/plexsphere/leader-exporter/internal/jobtable"
)

// JobTable has the jobs of one election in one database.
type JobTable struct {
	Jobs   []jobs.Job // problems first
	Now    time.Time  // by the server's clock
	Advice Advice     // only for an election without a card

	hasOneLeader bool
}

// Trouble says how many jobs have problems, or else how many are late. It is empty if none is, also for a nil table.
func (t *JobTable) Trouble() string {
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

func (t *JobTable) count(isCounted func(jobtable.State) bool) (n int) {
	for i := range t.Jobs {
		if isCounted(t.Jobs[i].Shown) {
			n++
		}
	}
	return n
}

// Worst returns the tone of the most urgent job.
func (t *JobTable) Worst() Tone { return t.Tone(t.Jobs[0]) }

// Tone returns the colour of a job's state. Only a replica knows how long a run may take, so a long one is not green.
// It counts from the due time, because each rollout begins a run that hangs anew. Without a leader, no job is
// green, even if it is not due yet.
func (t *JobTable) Tone(j jobs.Job) Tone {
	switch {
	case j.State.IsProblem():
		return Bad
	case j.Shown == jobtable.Late, j.State == jobtable.Paused, j.Running && t.Now.Sub(j.NextDue) > jobtable.OverdueAfter:
		return Unsure
	case !t.hasOneLeader:
		return Neutral
	default:
		return Good
	}
}

// cutShort returns the jobs that ran when their leader ended, unless they are paused. It returns none for a nil table.
func (t *JobTable) cutShort() (found []jobs.Job) {
	for _, job := range deref(t).Jobs {
		if job.IsCutShort && job.State != jobtable.Paused {
			found = append(found, job)
		}
	}
	return found
}
