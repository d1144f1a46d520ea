package health

import (
	"errors"
	"strconv"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/shell"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Advice is the next step for a card that is red or amber. It must agree with its runbook.
//
// Its reader arrives minutes after the fault, and takes it literally. So it must also be safe in the situation that
// looks most like its own. If the exporter cannot tell the two apart, the advice first says how to.
type Advice struct {
	Text    string // up to three short sentences, without the last full stop
	Command string // a command or a statement, which works as it is
	Where   string // says where to run a command, and as whom
	Then    string // says when ThenCommand must follow
	Runbook string // the name of the runbook with the further steps; empty if none is needed

	ThenCommand string
}

// The runbooks in docs/runbooks.
const (
	runbookMissing    = "BackgroundLeaderMissing"
	runbookMultiple   = "BackgroundLeaderMultiple"
	runbookOldPrimary = "BackgroundLeaderOnOldPrimary"
	runbookForeign    = "BackgroundLeaderForeignHolder"
	runbookFailing    = "BackgroundLoopFailing"
	runbookOverdue    = "BackgroundLoopOverdue"
	runbookStalled    = "BackgroundLoopStalled"
	runbookTargetDown = "LeaderExporterTargetDown"
	runbookOnStandby  = "LeaderExporterOnStandby"
)

// adviser writes advice that fits the configuration of this exporter.
type adviser struct {
	configFile string         // see [Exporter.ConfigFile]
	directory  string         // see [status.Target.Directory]
	views      map[string]int // their number, by target
}

func newAdviser(configFile string, views []*View) adviser {
	a := adviser{configFile: configFile, views: make(map[string]int)}
	for _, v := range views {
		a.views[v.Target]++
		if v.target.Directory != "" {
			a.directory = v.target.Directory
		}
	}
	return a
}

// forCard returns the advice for the most urgent fault of a card. It is zero for a healthy one.
func (a adviser) forCard(c *Card) Advice {
	switch {
	case c.Headline.Tone == Neutral:
		return a.forJobs(c.Jobs, nil)
	case !c.IsKnown():
		return forUnknown(c)
	case c.hasSeveralPrimaries() && (c.HasLeader() || c.isOnOldPrimary()):
		return forSeveralPrimaries(c)
	case c.isOnOldPrimary():
		server := strings.TrimSpace("the server " + c.state.Timeline.ServerAddr) // A Unix socket has no address.
		return Advice{
			Text: "Leave the replicas running, and ask your failover tool which server is the primary. If it has chosen " +
				"a newer one that runs, have your DBA stop " + server + " of target " + c.Target + ", but keep its data. " +
				"Otherwise, stop nothing, and call your DBA",
			Runbook: runbookOldPrimary,
		}
	case !c.HasLeader():
		return a.forNoLeader(c)
	case c.Tone() < c.Headline.Tone:
		return a.forJobs(c.Jobs, c)
	case c.Unverified != "":
		return forUnverified(c)
	case c.HasUnexpectedLeader():
		return Advice{
			Text: "Find out whether that is one of your replicas. If it is, add " + sharedName(c) + " to " +
				"expected_application_names, and restart the exporter. Otherwise, call its owner, because each service " +
				"needs its own election",
			Runbook: runbookForeign,
		}
	case c.Past.unmetSurvival > 0:
		return Advice{
			Text: "If this is the first leader after an outage, wait until it has led for " +
				status.ExactDuration(c.Past.unmetSurvival) + ". If leaders keep changing without a rollout, look for a " +
				"crash or a lost lock in the log of an earlier one",
			Runbook: runbookMissing,
		}
	case c.unreadJobs != nil:
		return a.forUnreadJobs(c)
	default:
		return Advice{}
	}
}

func forSeveralPrimaries(c *Card) Advice {
	var targets []string
	for _, v := range c.cluster.primaries {
		targets = append(targets, v.Target)
	}

	runbook := runbookMultiple
	if c.isOnOldPrimary() && len(c.leaders()) < 2 {
		runbook = runbookOldPrimary
	}

	return Advice{
		Text: "Leave the replicas running, and ask your failover tool about the targets " + status.List(targets) + ". " +
			"If they are separate copies, such as shards, give each its own deployment label. Otherwise, have your DBA " +
			"stop the server that the tool has not chosen as the primary, but keep its data",
		Runbook: runbook,
	}
}

func forUnknown(c *Card) Advice {
	const ifItRuns = "If this server runs, check the exporter's connection string and privileges"

	switch other := c.cluster.otherPrimary(c.View); {
	case c.isStandby():
		return Advice{
			Text:    "Point the exporter's connection string at the primary, and do not promote this server",
			Runbook: runbookOnStandby,
		}
	case !c.isDown() && (c.state.HolderGone || c.state.Expired):
		return Advice{Text: "Wait for the next reading of pg_locks. If that takes too long, raise --poll.max-duty-cycle"}
	case !c.isDown() || errors.Is(c.snapshot.Err, lockwatch.ErrDatabaseNotFound):
		return Advice{
			Text: "Check which database the replicas use. If it is this one, ask your DBA where it has gone. Otherwise, " +
				"correct the name under databases in the exporter's file, and reload the exporter",
		}
	case other != nil: // That one can also be an older primary, or a copy that serves another shard.
		return Advice{
			Text: "Leave the replicas running. " + ifItRuns + ". If it is down, keep its data, and ask your failover " +
				"tool: if that has chosen target " + other.Target + " in its place, it may return only as a standby",
			Runbook: runbookTargetDown,
		}
	default:
		return Advice{
			Text: "Leave the replicas running. " + ifItRuns + ". If it is down, do not start it before you have asked " +
				"your failover tool or your DBA whether another server has taken its place",
			Runbook: runbookTargetDown,
		}
	}
}

func forUnverified(c *Card) Advice {
	if c.Unverified != lockwatch.MissingRole {
		return Advice{Text: sentence(c.HowToVerify())}
	}
	return Advice{
		Text: "Grant pg_read_all_stats to the exporter's role. If a managed server refuses that, grant pg_monitor. If " +
			"the role has it already, give the role the attribute INHERIT, and revoke and grant it again",
	}
}

// sharedName returns the part of the holder's name that all its replicas have. The library adds a "/" and their own.
func sharedName(c *Card) string {
	name := deref(c.Holder.ApplicationName)
	if shared, _, _ := strings.CutLast(name, "/"); shared != "" && c.usesLibrary() {
		name = shared
	}
	return strconv.Quote(name)
}

// withCommand adds a command line that uses the exporter's configuration. The words are already quoted.
func (a adviser) withCommand(step Advice, name string, words ...string) Advice {
	line := []string{"leader-exporter", name}
	if a.configFile != "" {
		line = append(line, "--config.file="+shell.Quote(a.configFile))
	}

	step.Command = strings.Join(append(line, words...), " ")
	if a.directory != "" {
		step.Command = "(cd " + shell.Quote(a.directory) + " && " + step.Command + ")"
	}
	step.Where = "Run it where the exporter runs, with its environment."
	return step
}
