package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// totals adds up for how long each lock had no leader within a period. It gets the terms newest first.
type totals struct {
	from, to time.Time // zero means no limit
	now      time.Time
	locks    map[lockName]*total
}

// total has the sums of one lock, for the time from begin to end. Each further term moves begin back.
type total struct {
	begin, end          time.Time
	leaderless, unknown time.Duration
}

// add counts the time from the start of a term's record up to that of the next term. Handovers count as leaderless.
func (s *totals) add(term status.Term) {
	periods := term.Periods()
	if len(periods) == 0 {
		return
	}

	name := lockName{term.Target, term.Datname, term.Lock}
	t := s.locks[name]
	if t == nil {
		t = s.newTotal(periods[len(periods)-1].To)
		s.locks[name] = t
	}

	for _, p := range slices.Backward(periods) {
		hole := status.Handover // the time between two polls
		if t.begin.Sub(p.To) > status.Inexact {
			hole = status.Unseen
		}
		s.countBack(t, p.To, hole)
		s.countBack(t, p.From, p.Kind)
	}
}

// newTotal returns the total of a lock whose record ends at this time. A recent end only means that the record lags.
func (s *totals) newTotal(recorded time.Time) *total {
	end := recorded
	if s.now.Sub(recorded) > longestLag {
		end = s.now
	}
	if !s.to.IsZero() && s.to.Before(end) {
		end = s.to
	}

	return &total{begin: end, end: end}
}

// countBack counts the time from since up to what has already been counted.
func (s *totals) countBack(t *total, since time.Time, kind status.Kind) {
	if since.Before(s.from) {
		since = s.from
	}
	if !since.Before(t.begin) {
		return
	}

	switch length := t.begin.Sub(since); kind {
	case status.Gap, status.Handover:
		t.leaderless += length
	case status.Unseen:
		t.unknown += length
	}
	t.begin = since
}

// lines returns a line for each lock. isCut says that there are older terms than those that it has got.
func (s *totals) lines(isCut bool) string {
	var lines strings.Builder
	for _, name := range slices.SortedFunc(maps.Keys(s.locks), lockName.compare) {
		t := s.locks[name]
		if !isCut && !s.from.IsZero() {
			s.countBack(t, s.from, status.Unseen)
		}
		if !t.begin.Before(t.end) { // a moment has no length
			continue
		}

		period := "from %s to %s"
		if isCut && t.begin.After(s.from) {
			period = "only from %s to %s, because of --limit"
		}
		Printf(&lines, "Database %s, lock %s, target %s: no leader for %v, unknown for %v, "+period+"\n",
			name.datname, name.lock, name.target, rounded(t.leaderless), rounded(t.unknown),
			t.begin.UTC().Format(time.RFC3339), t.end.UTC().Format(time.RFC3339))
	}

	return lines.String()
}

func (n lockName) compare(other lockName) int {
	return cmp.Or(cmp.Compare(n.datname, other.datname), cmp.Compare(n.lock, other.lock),
		cmp.Compare(n.target, other.target))
}

// rounded is about as exact as the polls are, but never makes zero of a short gap.
func rounded(d time.Duration) time.Duration {
	if d < time.Second {
		return d.Round(time.Millisecond)
	}
	return d.Round(time.Second)
}
