package web

import (
	"fmt"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// answer says who leads. It is the largest text on the page.
type answer struct {
	Tone tone
	Who  string // the answer in short, such as "api-7d9f leads"
	When string // for how long, and who led before
}

// tone decides the colour of an answer. The most urgent one comes first.
type tone int

const (
	toneBad    tone = iota // nobody leads
	toneUnsure             // it is unknown who leads, or whether it is the right one
	toneGood               // a replica leads
)

// String returns the class in the stylesheet.
func (t tone) String() string { return [...]string{"bad", "unsure", "good"}[t] }

// newAnswer returns the answer for a lock. terms are its newest terms, newest first.
func newAnswer(lock status.Lock, s lockwatch.Snapshot, terms []Term, past status.Timeline, now time.Time) answer {
	var a answer
	switch {
	case !lock.IsKnown():
		a = answer{Tone: toneUnsure, Who: "Unknown who leads"}
		if s.Err != nil && !s.LastSuccess.IsZero() {
			a.When = ", for " + age(now, s.LastSuccess)
		}
	case lock.HasLeader():
		return leaderAnswer(lock, terms, past)
	default:
		length, isExact := past.Leaderless()
		a = answer{Tone: toneBad, Who: "Nobody leads", When: ", for " + atLeast(isExact) + status.Duration(length.Seconds())}
	}
	if past.LastLeader != "" {
		a.When += "; last: " + past.LastLeader
	}
	return a
}

// leaderAnswer returns the answer for a lock whose holder leads.
func leaderAnswer(lock status.Lock, terms []Term, past status.Timeline) answer {
	a := answer{Tone: toneGood, Who: lock.Holder.Name() + " leads"}
	if lock.HasUnexpectedLeader() {
		a.Tone = toneUnsure
	}
	if lock.Unverified != "" {
		a = answer{Tone: toneUnsure, Who: "Unverified: " + lock.Holder.Name() + " holds the lock"}
	}
	if lock.Holder.TermStart == nil {
		return a
	}
	start := *lock.Holder.TermStart
	isExact := false
	if len(terms) > 0 && terms[0].Ongoing {
		start = terms[0].Start // an earlier exporter may have seen it first
		isExact = start.Sub(deref(terms[0].StartedAfter)) <= status.Inexact
	}
	for _, p := range past.Periods {
		if p.Kind == status.Gap && p.To.After(start) { // the holder was silent, or waited
			start, isExact = p.To, true
		}
	}
	a.When = ", for " + atLeast(isExact) + age(past.Now, start)
	return a
}

func atLeast(isExact bool) string {
	if isExact {
		return ""
	}
	return "at least "
}

// age formats the time since then.
func age(now, then time.Time) string { return status.Duration(now.Sub(then).Seconds()) }

// summary returns the title of the page: the answer if there is only one, otherwise how many locks have a leader.
func summary(rows []lockRow) string {
	if len(rows) == 1 {
		return rows[0].Answer.Who
	}
	led, unverified := 0, 0
	for _, row := range rows {
		if row.Answer.Tone == toneGood {
			led++
		}
		if row.Unverified != "" {
			unverified++
		}
	}
	text := fmt.Sprintf("%d of %d locks have a leader", led, len(rows))
	if unverified > 0 {
		text += fmt.Sprintf(", %d unverified", unverified)
	}
	return text
}
