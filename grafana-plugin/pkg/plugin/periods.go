package plugin

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

// This file turns terms into periods by the rules of the exporter's status page. TestPageAndPluginDrawWhatHappened
// compares the two.

// Causes of gaps that need special handling. Any other cause is a doubt about the holder.
const (
	causeFree       = "free"
	causeHandover   = "handover"
	causeUnverified = "unverified"
	causeUnknown    = "unknown"
	causeSeveral    = "several" // the exporter records it as free
)

// longestHandover is the longest break between two terms without gaps that counts as a handover.
const longestHandover = 10 * time.Second

// period is a part of a timeline.
type period struct {
	from, to time.Time
	cause    string         // why nobody is known to have led; empty if the holder led
	term     *exporter.Term // the current or last term; nil if there is none
}

// isLeaderless reports whether the exporter saw that nobody led, apart from a healthy handover.
func (p period) isLeaderless() bool {
	return !slices.Contains([]string{"", causeHandover, causeUnverified, causeUnknown}, p.cause)
}

// periods are in chronological order and do not overlap.
type periods []period

// periods returns what is known about the lock, without holes. The first period can begin before the range.
func (l *lockTimeline) periods() periods {
	var all periods
	var last *exporter.Term
	for i := range l.terms {
		term := &l.terms[i]
		if last != nil && last.End != nil && term.Start.Sub(*last.End) <= longestHandover &&
			term.StartedAfter != nil && term.Start.Sub(*term.StartedAfter) <= l.slack() {
			all.paint(period{until(last), term.Start, causeHandover, last})
		}
		l.paintTerm(&all, term)
		last = term
	}
	if l.lock != nil && l.lock.Verdict != exporter.Unknown {
		all.paint(l.present(last))
	}
	return all.filled(l.slack())
}

// slack returns how far apart two polls can be for the time between them to count as seen.
func (l *lockTimeline) slack() time.Duration {
	interval := time.Second
	if l.target != nil && l.target.PollIntervalSeconds > 0 {
		interval = time.Duration(l.target.PollIntervalSeconds * float64(time.Second))
	}
	return 3 * min(interval, longestHandover)
}

// hasRecordedGaps reports whether the term's Gaps tell when its holder did not lead, even if there are none. It is
// false if the term comes from a line of the history without gaps.
func hasRecordedGaps(term *exporter.Term) bool { return term.Gaps != nil }

// until returns up to when a term says what happened.
func until(term *exporter.Term) time.Time {
	end := term.LastSeen
	if term.End != nil {
		end = *term.End
	}
	if hasRecordedGaps(term) && len(*term.Gaps) > 0 {
		return later(end, (*term.Gaps)[len(*term.Gaps)-1].End)
	}
	return end
}

// paintTerm adds a term and its gaps.
func (l *lockTimeline) paintTerm(all *periods, term *exporter.Term) {
	end := term.LastSeen
	if term.End != nil && (hasRecordedGaps(term) || term.End.Sub(term.LastSeen) <= l.slack()) {
		end = *term.End
	}
	if !hasRecordedGaps(term) {
		all.paint(period{term.Start, end, l.presume(term), term})
		return
	}
	all.paint(period{term.Start, end, "", term})
	for _, gap := range *term.Gaps {
		all.paint(period{gap.Start, gap.End, cmp.Or(gap.Cause, causeUnknown), term})
	}
}

// presume returns a cause for the whole of a term that has no gaps. The name of the holder decides, unless it still has
// the lock.
func (l *lockTimeline) presume(term *exporter.Term) string {
	program, _, _ := strings.Cut(term.ApplicationName, " ")
	switch {
	case l.isCurrent(term) && l.lock.Doubt != exporter.Silent: // a silent holder may have led before
		return causeOf(l.lock)
	case term.PID == 0:
		return "prepared"
	case !l.isElection:
		return ""
	case slices.Contains([]string{"psql", "pgcli"}, term.ApplicationName),
		slices.Contains([]string{"DBeaver", "pgAdmin", "DataGrip"}, program):
		return "no_replica"
	case term.Foreign: // a replica with another name, or no replica
		return causeUnknown
	default:
		return ""
	}
}

func (l *lockTimeline) isCurrent(term *exporter.Term) bool {
	return term != nil && term.Ongoing && l.lock != nil && l.lock.Holder != nil && l.lock.Holder.PID == term.PID
}

// causeOf returns the cause of the gap in which a known lock is.
func causeOf(lock *exporter.Lock) string {
	switch {
	case lock.Verdict == exporter.Multiple:
		return causeSeveral
	case !lock.Leads():
		return cmp.Or(lock.Doubt, causeFree)
	case isUnverified(*lock):
		return causeUnverified
	default:
		return ""
	}
}

// present returns the period that continues the known state of the lock. last is the newest term up to the end of the
// range, or nil.
func (l *lockTimeline) present(last *exporter.Term) period {
	p, lock := period{from: l.to, to: l.to, cause: causeOf(l.lock), term: last}, l.lock
	switch {
	case l.isCurrent(last) && (hasRecordedGaps(last) || lock.Leads()):
		p.from = until(last)
	case lock.Leads(): // its term is after the range, or began between the two requests
		if h := lock.Holder; h != nil && h.TermStart != nil {
			p.from, p.term = *h.TermStart, &exporter.Term{PID: h.PID, ApplicationName: currentName(*h)}
		}
	case lock.LeaderlessSince == nil: // the exporter always sets it here
	case last != nil && hasRecordedGaps(last):
		p.from = later(until(last), *lock.LeaderlessSince)
	default:
		p.from = *lock.LeaderlessSince
	}
	return p
}

// paint adds a period, which replaces what is there for that time.
func (all *periods) paint(p period) {
	if !p.from.Before(p.to) {
		return
	}
	old := *all
	first := sort.Search(len(old), func(i int) bool { return old[i].to.After(p.from) })
	end := sort.Search(len(old), func(i int) bool { return !old[i].from.Before(p.to) })
	parts := periods{p}
	if first < end {
		if before := old[first]; before.from.Before(p.from) {
			before.to = p.from
			parts = periods{before, p}
		}
		if after := old[end-1]; after.to.After(p.to) {
			after.from = p.to
			parts = append(parts, after)
		}
	}
	*all = slices.Replace(old, first, end, parts...)
}

// filled closes the holes, and joins equal neighbours. A hole of at most slack is the time between two polls.
func (all *periods) filled(slack time.Duration) (filled periods) {
	for _, p := range *all {
		if n := len(filled) - 1; n >= 0 {
			switch last, hole := &filled[n], p.from.Sub(filled[n].to); {
			case hole > slack:
				filled = append(filled, period{last.to, p.from, causeUnknown, nil})
			case hole > 0:
				filled = append(filled, period{last.to, p.from, causeHandover, nil})
			case last.cause == p.cause && last.term == p.term:
				last.to = p.to
				continue
			}
		}
		filled = append(filled, p)
	}
	return filled
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
