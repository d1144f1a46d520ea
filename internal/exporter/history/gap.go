package history

import (
	"slices"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// maxGaps is the maximum number of gaps within a term, and also after it.
const maxGaps = 10

// Gap is a period in which nobody is known to have led. Its times come from the server's clock.
type Gap struct {
	Start time.Time `json:"start"`
	End   time.Time `json:"end"`
	Cause Cause     `json:"cause"`
}

func (g Gap) isInvalid() bool { return g.Start.IsZero() || g.End.Before(g.Start) || g.Cause == "" }

// Cause is the reason for a gap: a [lockwatch.Verdict] that does not lead, or one of the constants. It is empty for a
// time with a leader.
type Cause string

// The causes that are no verdicts.
const (
	Handover   Cause = "handover"   // the next leader came as soon as a healthy replica does
	Unverified Cause = "unverified" // the holder counted as a leader only for lack of evidence
	Unknown    Cause = "unknown"    // no poll saw the lock, or gaps were joined
)

// CauseOf returns the cause of the gap in which a known lock is.
func CauseOf(state *lockwatch.LockState) Cause {
	switch {
	case !state.Verdict.Leads():
		return Cause(state.Verdict)
	case state.Unverified != "":
		return Unverified
	default:
		return ""
	}
}

// Presume returns a cause for the whole of a term that has no Gaps. The name of the holder decides, unless it still has
// the lock.
func Presume(term *lockwatch.Term, state *lockwatch.LockState) Cause {
	holder := &term.Holder
	isCurrent := state.Holder() != nil && state.Term.ID() == term.ID()
	name, _, _ := strings.Cut(term.Lock, "/")
	isElection := term.Key.IsElection() || term.Key.IsZero() && name == "background-leader" // the API has no keys

	switch {
	case isCurrent && state.Verdict != lockwatch.VerdictSilent: // a silent holder may have led before
		return CauseOf(state)
	case holder.PID == 0:
		return Cause(lockwatch.VerdictPrepared)
	case !isElection:
		return ""
	case holder.IsInteractive() && (holder.Foreign || !state.HasExpectedNames):
		return Cause(lockwatch.VerdictNoReplica)
	case holder.Foreign: // a replica with another name, or no replica
		return Unknown
	default:
		return ""
	}
}

// Until returns up to when the entry says what happened.
func (e *Entry) Until() time.Time {
	until := later(e.LastSeen, e.End)
	if n := len(e.Gaps); n > 0 {
		return later(until, e.Gaps[n-1].End)
	}
	return until
}

// advance accounts for the time from Until to a poll that sees something new. If that time is at most slack, the last
// state lasts through it, except that no gap grows towards a leader. It returns false if the entry has seen that poll.
func (e *Entry) advance(to time.Time, seesLeader bool, slack time.Duration) bool {
	until := e.Until()
	last := len(e.Gaps) - 1

	switch isInGap := last >= 0 && e.Gaps[last].End.Equal(until); {
	case !to.After(until):
		return false
	case to.Sub(until) > slack:
		e.add(Gap{until, to, Unknown})
	case isInGap && !seesLeader:
		e.Gaps[last].End = to
	case isInGap && e.Gaps[last].Start.Equal(until): // one poll measures no length
		e.Gaps = e.Gaps[:last]
	}

	return true
}

// add adds a gap at the end, or extends the last one.
func (e *Entry) add(gap Gap) {
	if n := len(e.Gaps); n > 0 {
		last := &e.Gaps[n-1]
		if last.Cause == gap.Cause && !last.End.Before(gap.Start) {
			last.End = later(last.End, gap.End)
			return
		}
		gap.Start = later(gap.Start, last.End) // the server's clock can be set back
	}

	gap.Start = later(gap.Start, e.Start)
	gap.End = later(gap.End, gap.Start)
	e.Gaps = append(e.Gaps, gap)

	first := slices.IndexFunc(e.Gaps, func(g Gap) bool { return !g.Start.Before(later(e.Start, e.End)) })
	if first >= 0 && len(e.Gaps)-first > maxGaps {
		e.join(first)
	}
}

// join makes one unknown gap of the two neighbours from first on that lose the least known time. Dropping a gap instead
// would say that somebody led. The last gap stays, because it may still grow.
func (e *Entry) join(first int) {
	loss := func(i int) time.Duration {
		lost := e.Gaps[i+1].End.Sub(e.Gaps[i].Start)
		for _, gap := range e.Gaps[i : i+2] {
			if gap.Cause == Unknown {
				lost -= gap.End.Sub(gap.Start)
			}
		}
		return lost
	}

	best := first
	for i := first + 1; i < len(e.Gaps)-2; i++ {
		if loss(i) < loss(best) {
			best = i
		}
	}

	e.Gaps = slices.Replace(e.Gaps, best, best+2, Gap{e.Gaps[best].Start, e.Gaps[best+1].End, Unknown})
}

// markHandover calls the gaps from that time on a handover, as far as polls saw them.
func (e *Entry) markHandover(from time.Time) {
	for i, gap := range e.Gaps {
		if !gap.Start.Before(from) && gap.Cause != Unknown && gap.Cause != Unverified {
			e.Gaps[i].Cause = Handover
		}
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
