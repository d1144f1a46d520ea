package status

import (
	"slices"
	"sort"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Inexact is how far apart the two limits of a time can be for it to count as known.
const Inexact = 10 * time.Second

// Timeline says when a lock had a leader. It joins terms, which have the server's clock, with the gaps that the watcher
// measured by the exporter's clock.
type Timeline struct {
	Periods    []Period // oldest first, without holes or overlaps, up to now
	LastLeader string   // name of the newest holder that led; empty if unknown
}

// Period is a part of a [Timeline].
type Period struct {
	From, To time.Time
	Kind     Kind
	Holder   string            // name of the leader, or of the holder that caused the gap; empty if unknown
	Cause    lockwatch.Verdict // of a gap
}

// Kind says what is known about a period.
type Kind int

// The kinds of periods.
const (
	Unseen   Kind = iota // it is unknown whether a replica led
	Led                  // a replica led
	Gap                  // nobody led
	Handover             // the few seconds between two holders
)

// NewTimeline returns the timeline of a lock. terms are its newest terms, newest first. If the lock has no Datname, the
// timeline is that of the newest term's database.
func NewTimeline(lock Lock, s lockwatch.Snapshot, terms []history.Entry, now time.Time) Timeline {
	if lock.Datname == "" && len(terms) > 0 {
		lock.Datname = terms[0].Datname
	}
	e := newEvidence(lock, s, terms, now)
	var t Timeline
	for i, term := range e.terms {
		if i > 0 && e.isHandover(e.terms[i-1], term) {
			t.paint(Period{From: e.terms[i-1].End, To: term.Start, Kind: Handover})
		}
		period := Period{From: term.Start, To: e.end(term), Holder: holderName(term)}
		switch verdict := e.verdict(term); {
		case verdict == "":
			t.LastLeader = ""
		case verdict.Leads():
			period.Kind, t.LastLeader = Led, period.Holder
			t.paint(period)
		case e.gapAround(term) == nil:
			period.Kind, period.Cause = Gap, verdict
			t.paint(period)
		}
	}
	for _, gap := range e.gaps {
		t.paint(Period{From: gap.Start, To: gap.End(), Kind: Gap, Cause: gap.Cause, Holder: e.holderIn(gap)})
	}
	t.fill(now, e.slack())
	return t
}

// paint adds a period, which replaces what the timeline has for that time.
func (t *Timeline) paint(p Period) {
	if !p.From.Before(p.To) {
		return
	}
	first := sort.Search(len(t.Periods), func(i int) bool { return t.Periods[i].To.After(p.From) })
	end := sort.Search(len(t.Periods), func(i int) bool { return !t.Periods[i].From.Before(p.To) })
	parts := []Period{p}
	if first < end {
		if before := t.Periods[first]; before.From.Before(p.From) {
			before.To = p.From
			parts = []Period{before, p}
		}
		if after := t.Periods[end-1]; after.To.After(p.To) {
			after.From = p.To
			parts = append(parts, after)
		}
	}
	t.Periods = slices.Replace(t.Periods, first, end, parts...)
}

// fill closes the holes, and joins the parts of a gap. A hole of at most slack is the time between two polls.
func (t *Timeline) fill(now time.Time, slack time.Duration) {
	var filled []Period
	for _, p := range t.Periods {
		if len(filled) > 0 {
			last := &filled[len(filled)-1]
			switch hole := p.From.Sub(last.To); {
			case hole > slack:
				filled = append(filled, Period{From: last.To, To: p.From, Kind: Unseen})
			case hole > 0:
				filled = append(filled, Period{From: last.To, To: p.From, Kind: Handover})
			case p.Kind == Gap && last.Cause == p.Cause:
				last.To = p.To
				continue
			}
		}
		filled = append(filled, p)
	}
	if n := len(filled); n > 0 && filled[n-1].To.Before(now) {
		filled = append(filled, Period{From: filled[n-1].To, To: now, Kind: Unseen})
	}
	t.Periods = filled
}

// Leaderless returns for how long nobody has led, and whether polls saw a leader just before that time.
func (t Timeline) Leaderless(now time.Time) (length time.Duration, isExact bool) {
	since, isUnbroken := now, true
	for _, p := range slices.Backward(t.Periods) {
		switch {
		case p.Kind == Led:
			return now.Sub(since), since.Sub(p.To) <= Inexact
		case p.Kind == Unseen:
			isUnbroken = false
		case p.Kind == Gap && isUnbroken:
			since = p.From
		}
	}
	return now.Sub(since), false
}
