package health

import (
	"cmp"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/shell"
)

// catchUp is how long a new leader may take to begin the jobs that are due.
const catchUp = 10 * time.Second

// The exporter's role may not change a job.
const (
	howToPause  = `To pause a job, run "leader-exporter jobs pause" with its name and the replicas' connection string.`
	howToRemove = `To remove a job, run "leader-exporter jobs remove" with its name and the replicas' connection string.`
)

// forJobs returns the advice for the most urgent job. It is zero if no job stands still. led is the card on which a
// replica leads the jobs' election, or nil if the exporter does not know of one.
func (a adviser) forJobs(table *JobTable, led *Card) Advice {
	if table.Trouble() == "" {
		return Advice{}
	}

	job := table.Jobs[0]
	switch {
	case job.State == jobtable.Failing:
		return a.withJobsCommand(job, Advice{
			Text: "Fix the job " + job.Name + ", and pause it meanwhile if it crashes its process. This command shows " +
				"its error",
			Runbook: runbookFailing,
		})
	case job.State == jobtable.Interrupted:
		return Advice{
			Text: "Look for a crash or a lost lock in the log of " + cmp.Or(job.Replica, "the last leader") +
				". Pause the job " + job.Name + " only if it keeps crashing its process",
			Where: howToPause, Runbook: runbookFailing,
		}
	case job.Running:
		return Advice{Text: "Find out what the job " + job.Name + " waits for", Runbook: runbookStalled}
	case job.NextDue.After(table.Now):
		words := append(adviser{}.jobFlags(job), "--", shell.Quote(job.Name))
		step := adviser{}.withCommand(Advice{
			Text:    "The job " + job.Name + " is planned later than its schedule allows, so run it now",
			Runbook: runbookOverdue,
		}, "jobs run", words...)
		step.Where = "Run it with the replicas' connection string in LEADER_EXPORTER_DSN."
		return step
	default:
		return forWaitingJob(job, led)
	}
}

// forWaitingJob returns the advice for a job that is due, but that no replica has begun.
func forWaitingJob(job jobs.Job, led *Card) Advice {
	why := " for why the job " + job.Name + " does not start. Remove the job only if the service no longer has it"
	if led == nil {
		return Advice{
			Text:  "Check that a replica of that service leads. If one has led for a minute, look in its log" + why,
			Where: howToRemove, Runbook: runbookOverdue,
		}
	}

	if since, _ := led.ledSince(); job.ReadAt.Before(since.Add(catchUp)) {
		return Advice{Text: "Wait 20 seconds. The exporter has not read the jobs since the new leader could catch up"}
	}
	return Advice{Text: "Look in the log of " + led.Holder.Name() + why, Where: howToRemove, Runbook: runbookOverdue}
}

// forCrash returns the advice for a lock whose last leader has ended while these jobs ran.
func (a adviser) forCrash(cutShort []jobs.Job) Advice {
	var names []string
	for _, job := range cutShort {
		names = append(names, job.Name)
	}

	ran := "The job " + names[0] + " was"
	if len(names) > 1 {
		ran = "The jobs " + status.List(names) + " were"
	}

	return a.withJobsCommand(cutShort[0], Advice{
		Text: ran + " running when " + cmp.Or(cutShort[0].Replica, "the last leader") + " stopped. If that replica's " +
			"log shows that a job has crashed it, pause that job, and otherwise look for an error that repeats. Then " +
			"start the replicas, and see the job's last error with this command",
		Runbook: runbookMissing,
	})
}

// forUnreadJobs returns the advice for a leader whose jobs the exporter cannot read. The key jobs applies to a whole
// target, so it must not hide the jobs of another lock or database.
func (a adviser) forUnreadJobs(c *Card) Advice {
	if c.unreadJobs.Grant == "" {
		return Advice{
			Text: "Check in the log of " + c.Holder.Name() + " that its jobs work. If a migration has locked their " +
				"tables, wait for it. Otherwise, fix what the note below names",
		}
	}

	step := Advice{
		Text: "Let the exporter read the jobs", Command: c.unreadJobs.Grant + ";",
		Where: c.whereToRun("as a superuser, or as the owner of the tables and their schema"),
	}
	if a.configFile != "" && !c.target.HasJobsKey && a.views[c.Target] == 1 {
		step.Text = `Find out whether this service has scheduled jobs. If it has none, set "jobs: none" for this ` +
			"target, and reload the exporter. Otherwise, let the exporter read them"
	}
	return step
}

// withJobsCommand adds the command that lists the jobs of a job's election, with their errors.
func (a adviser) withJobsCommand(job jobs.Job, step Advice) Advice {
	step = a.withCommand(step, "jobs", a.jobFlags(job)...)
	step.Where += " " + howToPause
	return step
}

// jobFlags returns the flags that make the command jobs find the election of a job.
func (a adviser) jobFlags(job jobs.Job) (flags []string) {
	if a.configFile != "" {
		flags = append(flags, "--target="+shell.Quote(job.Target))
	}
	return append(flags, "--datname="+shell.Quote(job.Datname), "--schema="+shell.Quote(job.Schema),
		"--election="+shell.Quote(job.Key))
}
