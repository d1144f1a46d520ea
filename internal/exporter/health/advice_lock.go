package health

import (
	"cmp"
	"fmt"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// forNoLeader returns the advice for a lock that is known to have no leader.
func (a adviser) forNoLeader(c *Card) Advice {
	switch {
	case c.HasSeveralHolders():
		step := Advice{Text: "Ask their owners to end those sessions, which this command shows", Runbook: runbookMissing}
		return a.withCommand(step, "locks")
	case c.SharedBy != nil:
		return c.endStranger(c.SharedBy)
	case c.IsFree():
		return a.forFreeLock(c)
	case c.Verdict == lockwatch.VerdictWaiting:
		return Advice{
			Text:    "Leave that replica running, and read in its log which transaction is in its way",
			Runbook: runbookMissing,
		}
	case c.Verdict == lockwatch.VerdictSilent && !isInteractive(c.Holder.Name()):
		return c.withTerminate(a.restartSilent(c), c.Holder)
	default:
		return c.endStranger(c.Holder)
	}
}

func (a adviser) forFreeLock(c *Card) Advice {
	step := Advice{Runbook: runbookMissing}

	switch frozen, cutShort := c.Past.frozenLeader(), c.Jobs.cutShort(); {
	case frozen != "":
		step.Text = frozen + " went silent, and then lost the lock. If its log shows an error that repeats, fix that, " +
			"and otherwise restart it. Also check that the other replicas run"
	case len(cutShort) > 0:
		return a.forCrash(cutShort)
	case c.isNeverLed():
		step.Text = "Check that the replicas run. If they do, see with this command which key they hold"
		return a.withCommand(step, "locks")
	default:
		step.Text = "Check that the replicas run, and look for a crash or an error that repeats in their log. Restart " +
			"a replica that runs, but neither works nor logs an error"
	}

	return step
}

// restartSilent says what to do about a silent holder. One that does not use the library may simply send no statements.
// Switching the check off hides a frozen leader, so only work that happens now, or the owner's word, is a reason.
func (a adviser) restartSilent(c *Card) string {
	holder := c.Holder.Name()
	if address := deref(c.Holder.ClientAddr); address != "" && holder == deref(c.Holder.ApplicationName) {
		holder += " at " + address
	}

	watch := "If " + holder + " belongs to another service, or if no work is due now, as between nightly runs, call " +
		"its owner. Otherwise, watch it, because earlier log lines prove nothing: if it does background work right " +
		"now, or its owner confirms that it sends no statements while it leads, "
	restart := ". If it is your replica and leaves due work undone, restart " +
		cmp.Or(deref(c.Holder.ApplicationName), "its program") + ", and end its session if that remains"

	switch {
	case c.config.CheckInterval > 0:
		return watch + "give the exporter the interval at which it really sends statements" + restart
	case c.usesLibrary():
		return "Restart " + holder + ". If its session remains, end that"
	case a.configFile != "":
		return watch + `set "check_interval: none" for this lock, and reload the exporter` + restart
	default:
		return watch + "restart the exporter with LEADER_EXPORTER_CHECK_INTERVAL=none" + restart
	}
}

// endStranger says how to end a session or a prepared transaction that has the lock, but is no replica.
func (c *Card) endStranger(h *status.Holder) Advice {
	switch {
	case h.PID != 0:
		return c.withTerminate("If that session belongs to another service, call its owner, because it would take the "+
			"lock again. Otherwise, end it, which aborts its transaction", h)
	case h.GID() != "":
		return Advice{
			Text:    "Ask its owner whether to commit it, and otherwise roll it back",
			Command: "ROLLBACK PREPARED " + h.GID() + ";", Where: c.whereToRun(asOwner(h)), Runbook: runbookForeign,
		}
	default:
		return Advice{
			Text:    "Find that transaction, and ask its owner to end it",
			Command: "SELECT gid, owner, prepared FROM pg_prepared_xacts WHERE database = current_database();",
			Where:   c.whereToRun("as any role"), Runbook: runbookForeign,
		}
	}
}

// withTerminate returns the text with the statement that ends the holder's session.
func (c *Card) withTerminate(text string, h *status.Holder) Advice {
	return Advice{
		Text: text, Command: fmt.Sprintf("SELECT pg_terminate_backend(%d);", h.PID), Where: c.whereToRun(asOwner(h)),
		Runbook: runbookMissing,
	}
}

// whereToRun names the server, because the same PID is another session on another one.
func (c *Card) whereToRun(asWhom string) string {
	return "Run it in database " + c.Datname + " on the server of target " + c.Target + ", " + asWhom + "."
}

func asOwner(h *status.Holder) string {
	if role := deref(h.Usename); role != "" {
		return "as the role " + role
	}
	return "as the holder's own role"
}
