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

// inexact is how far apart the two limits of a time can be before the page says "at least".
const inexact = 10 * time.Second

// newAnswer returns the answer for a lock. terms are its newest terms, newest first.
func newAnswer(lock status.Lock, s lockwatch.Snapshot, terms []Term, now time.Time) answer {
	var current, last *Term // last is the newest term that has ended
	for i := 0; i < len(terms) && last == nil; i++ {
		if terms[i].Ongoing {
			current = &terms[i]
		} else {
			last = &terms[i]
		}
	}
	switch {
	case lock.State == status.Unknown:
		a := answer{Tone: toneUnsure, Who: "Unknown who leads"}
		if s.Err != nil && !s.LastSuccess.IsZero() {
			a.When = ", for " + age(now, s.LastSuccess)
		}
		if current != nil {
			last = current
		}
		return a.withLast(last)
	case lock.Doubt == status.Silent:
		silence := status.Duration(deref(lock.Holder.HeartbeatAgeSeconds))
		return answer{Tone: toneBad, Who: "Nobody leads", When: ", for " + silence}.withLast(current)
	case lock.State == status.Held && (lock.Doubt == "" || lock.Doubt == status.Unexpected):
		a := answer{Tone: toneGood, Who: lock.Holder.Name() + " leads"}
		if lock.Doubt == status.Unexpected {
			a.Tone = toneUnsure
		}
		if start := lock.Holder.TermStart; start != nil {
			isExact := current != nil && current.StartedAfter != nil && start.Sub(*current.StartedAfter) <= inexact
			a.When = ", for " + atLeast(isExact) + age(now, *start)
		}
		return a
	}
	a := answer{Tone: toneBad, Who: "Nobody leads"}
	switch {
	case last != nil && last.End != nil:
		a.When = ", for " + atLeast(last.End.Sub(last.LastSeen) <= inexact) + age(now, *last.End)
	case current != nil:
		a.When = ", for " + atLeast(false) + age(now, current.Start)
	default:
		a.When = ", for " + atLeast(false) + status.Duration(unheld(lock, s).Seconds())
	}
	return a.withLast(last)
}

// withLast adds who led last, if that is known.
func (a answer) withLast(last *Term) answer {
	if last != nil {
		a.When += "; last: " + last.Name()
	}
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

// unheld returns how long the polls have seen the lock free.
func unheld(lock status.Lock, s lockwatch.Snapshot) time.Duration {
	for _, state := range s.Locks {
		if state.Lock == lock.Lock && state.Datname == lock.Datname {
			return state.Unheld
		}
	}
	return 0
}

// summary returns the title of the page: the answer if there is only one, otherwise how many locks have a leader.
func summary(rows []lockRow) string {
	if len(rows) == 1 {
		return rows[0].Answer.Who
	}
	led := 0
	for _, row := range rows {
		if row.Answer.Tone == toneGood {
			led++
		}
	}
	return fmt.Sprintf("%d of %d locks have a leader", led, len(rows))
}
