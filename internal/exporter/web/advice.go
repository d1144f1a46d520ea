package web

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/shell"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// advice is the next step for a card that is red or amber. It must agree with its runbook.
type advice struct {
	Text    string // one sentence, without its full stop
	Command string // a command or a statement, which works as it is
	Runbook string // the name of the runbook with the further steps; empty if none is needed
}

// The runbooks in docs/runbooks.
const (
	runbookMissing    = "BackgroundLeaderMissing"
	runbookMultiple   = "BackgroundLeaderMultiple"
	runbookForeign    = "BackgroundLeaderForeignHolder"
	runbookFailing    = "BackgroundLoopFailing"
	runbookOverdue    = "BackgroundLoopOverdue"
	runbookStalled    = "BackgroundLoopStalled"
	runbookTargetDown = "LeaderExporterTargetDown"
	runbookOnStandby  = "LeaderExporterOnStandby"
)

// commandShows introduces a command of [adviser.command], and says where that finds its connection string.
const commandShows = "this command shows if you run it where the exporter runs, with its environment"

// adviser writes advice that fits the configuration of this exporter.
type adviser struct {
	configFile string // see [Config.ConfigFile]
}

// forCard returns the advice for the most urgent fault of a card. It is zero for a healthy one.
func (a adviser) forCard(c *card) advice {
	switch {
	case c.JobsTrouble() != "" && c.Jobs.tone() < c.Headline.Tone && c.HasLeader():
		return a.forJobs(c.Jobs, c.Holder.Name())
	case c.Headline.Tone == toneNeutral:
		return a.forJobs(c.Jobs, "")
	case c.Headline.Tone == toneGood:
		return advice{}
	case len(c.leaders()) > 1:
		return advice{
			Text: "Leave the replicas running, and have your DBA stop the server that your failover tool has not " +
				"chosen as the primary, but keep its data",
			Runbook: runbookMultiple,
		}
	case !c.IsKnown():
		return forUnknown(c.view)
	case c.Unverified != "":
		return advice{Text: sentence(c.HowToVerify())}
	case c.HasUnexpectedLeader():
		return advice{
			Text: "If that is one of your replicas, add " + sharedName(c) + " to expected_application_names and " +
				"restart the exporter, or else call its owner, because each service needs its own election",
			Runbook: runbookForeign,
		}
	default:
		return a.forNoLeader(c)
	}
}

// sharedName returns the part of the holder's name that all its replicas have. The library adds a "/" and their own.
func sharedName(c *card) string {
	name := deref(c.Holder.ApplicationName)
	if end := strings.LastIndex(name, "/"); end > 0 && c.state.Activity.HasTerm {
		name = name[:end]
	}
	return strconv.Quote(name)
}

func forUnknown(v *view) advice {
	switch {
	case v.isStandby():
		return advice{
			Text:    "Point the exporter's connection string at the primary, and do not promote this server",
			Runbook: runbookOnStandby,
		}
	case v.isDown() && !errors.Is(v.snapshot.Err, lockwatch.ErrDatabaseNotFound):
		return advice{
			Text: "Leave the replicas running, and check that this server is up and that the exporter has the right " +
				"address, login and privileges",
			Runbook: runbookTargetDown,
		}
	case v.state.HolderGone || v.state.Expired:
		return advice{Text: "Wait for the next reading of pg_locks, and raise --poll.max-duty-cycle if it takes too long"}
	default:
		return advice{Text: "Correct the name under databases in the exporter's file, and reload the exporter"}
	}
}

func (a adviser) forNoLeader(c *card) advice {
	step := advice{Runbook: runbookMissing}

	switch {
	case c.HasSeveralHolders():
		step.Text = "Ask their owners to end those sessions, which " + commandShows
		step.Command = a.command("locks")
	case c.SharedBy != nil:
		return endStranger(c.SharedBy, c.Datname)
	case c.isNeverLed():
		step.Text = "Check that the replicas run and which key they hold, which " + commandShows
		step.Command = a.command("locks")
	case c.IsFree():
		step.Text = "Check that the replicas run, and look for an error that repeats in their log"
	case c.Verdict == lockwatch.VerdictWaiting:
		step.Text = "Leave that replica running, and read in its log which transaction is in its way"
	case c.Verdict == lockwatch.VerdictSilent:
		step.Text = a.restartSilent(c)
		step.Command = terminate(c.Holder)
	default:
		return endStranger(c.Holder, c.Datname)
	}

	return step
}

// endStranger says how to end a session or a prepared transaction that has the lock, but is no replica.
func endStranger(h *status.Holder, datname string) advice {
	switch {
	case h.PID != 0:
		return advice{
			Text: "Unless that session belongs to another service, which would take the lock again, end it " +
				asOwner(h) + ", which aborts its transaction",
			Command: terminate(h), Runbook: runbookMissing,
		}
	case h.GID() != "":
		return advice{
			Text: "Ask its owner whether to commit it, and otherwise roll it back in database " + datname + " " +
				asOwner(h),
			Command: "ROLLBACK PREPARED " + h.GID() + ";", Runbook: runbookForeign,
		}
	default:
		return advice{
			Text:    "Find that transaction in database " + datname + ", and ask its owner to end it",
			Command: "SELECT gid, owner, prepared FROM pg_prepared_xacts WHERE database = current_database();",
			Runbook: runbookForeign,
		}
	}
}

// restartSilent says what to do about a silent holder. One that does not use the library may simply send no statements.
func (a adviser) restartSilent(c *card) string {
	restart := "restart " + c.Holder.Name()
	if address := deref(c.Holder.ClientAddr); address != "" {
		restart += " at " + address
	}
	restart += ", and if its session remains, end that " + asOwner(c.Holder)

	if c.state.Activity.HasTerm {
		return sentence(restart)
	}

	setting := "LEADER_EXPORTER_CHECK_INTERVAL=none"
	if a.configFile != "" {
		setting = "check_interval: none for this lock in its file"
	}
	return "Look for recent work in its log: if you find some, restart the exporter with " + setting +
		"; if work is missing, " + restart
}

func asOwner(h *status.Holder) string {
	if role := deref(h.Usename); role != "" {
		return "as the role " + role
	}
	return "as its own role"
}

func terminate(h *status.Holder) string {
	return fmt.Sprintf("SELECT pg_terminate_backend(%d);", h.PID)
}

// forJobs returns the advice for the most urgent job. It is zero if no job stands still. The leader can be unknown.
func (a adviser) forJobs(table *jobTable, leader string) advice {
	if table.Trouble() == "" {
		return advice{}
	}

	job := table.Jobs[0]
	switch {
	case job.State == jobtable.Failing:
		return advice{
			Text: "Fix the job " + job.Name + ", and pause it meanwhile if it crashes its process; for its error, " +
				"see what " + commandShows,
			Command: a.command("jobs", a.jobFlags(job)...), Runbook: runbookFailing,
		}
	case job.State == jobtable.Interrupted:
		return advice{
			Text: "Look for a crash or a lost lock in the log of " + cmp.Or(job.Replica, "the last leader") +
				", and pause the job " + job.Name + " if it keeps crashing its process",
			Runbook: runbookFailing,
		}
	case job.Running:
		return advice{Text: "Find out what the job " + job.Name + " waits for", Runbook: runbookStalled}
	case job.NextDue.After(table.Now):
		words := append(adviser{}.jobFlags(job), "--", shell.Quote(job.Name))
		return advice{
			Text: "The job " + job.Name + " is planned later than its schedule allows, so run it now, with the " +
				"replicas' connection string in LEADER_EXPORTER_DSN",
			Command: adviser{}.command("jobs run", words...), Runbook: runbookOverdue,
		}
	default:
		return advice{
			Text: "Look in the log of " + cmp.Or(leader, "that service's leader") + " for why the job " + job.Name +
				" does not start, or remove the job if the service no longer has it",
			Runbook: runbookOverdue,
		}
	}
}

// jobFlags returns the flags that make the command jobs find the election of a job.
func (a adviser) jobFlags(job jobs.Job) (flags []string) {
	if a.configFile != "" {
		flags = append(flags, "--target="+shell.Quote(job.Target))
	}
	return append(flags, "--datname="+shell.Quote(job.Datname), "--schema="+shell.Quote(job.Schema),
		"--election="+shell.Quote(job.Key))
}

// command returns a command line that uses the exporter's configuration. The words are already quoted.
func (a adviser) command(name string, words ...string) string {
	line := []string{"leader-exporter", name}
	if a.configFile != "" {
		line = append(line, "--config.file="+shell.Quote(a.configFile))
	}
	return strings.Join(append(line, words...), " ")
}
