package web

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

const (
	// tableTerms is the maximum number of terms in the table of a card.
	tableTerms = 10
	// searchedTerms is how many terms from before the range a card reads to find the last leader.
	searchedTerms = 100
)

// past is what a card shows of the history of its lock. Times come from the server's clock.
type past struct {
	Total     status.Total // of the range, or of that part which the history covers; zero if it covers none
	Picture   picture
	Gaps      gapList
	Terms     []status.Term // of the range, newest first, at most tableTerms
	MoreTerms bool          // the range has older ones

	now              time.Time
	timeline         status.Timeline
	hasOnlyOtherKeys bool // the newest terms were those of an earlier key of the lock
}

// pastSource reads the past of the cards on one page.
type pastSource struct {
	history History
	present status.TermSet
	cards   int
}

// terms is a [status.ReadTerms].
func (s pastSource) terms(q history.Query) (status.TermsResponse, error) {
	terms, err := s.history.Terms(q)
	return s.present.Convert(terms), err
}

// read returns the past of a view for the time before now, which is by this machine's clock.
func (s pastSource) read(v *view, now time.Time, length time.Duration) (past, error) {
	var skew time.Duration // by which the server's clock is ahead
	if !v.state.Streak.End.IsZero() {
		skew = v.state.Streak.End.Sub(v.state.SeenAt)
	}
	p := past{now: now.Add(skew)}
	from := p.now.Add(-length)

	name, err := s.nameOf(v)
	if err != nil || name.Datname == "" { // several databases have no common past
		return p, err
	}

	if err := errors.Join(s.readTimeline(&p, name, from), s.readTable(&p, name, v.Key, from)); err != nil {
		return p, err
	}
	p.addPresent(v, skew)

	if total := p.timeline.Total(from, p.now); total.From.Before(total.To) {
		p.Total = total
		p.Gaps = newGapList(&p, s.cards)
		p.Picture = newPicture(&p)
	}
	return p, nil
}

// nameOf is [view.name], but asks the history for the only database of a target that no poll has reached.
func (s pastSource) nameOf(v *view) (status.LockName, error) {
	name := v.name()
	if name.Datname != "" || v.isEverywhere || len(v.LastDatnames) > 1 {
		return name, nil
	}

	q := name.Query()
	q.Limit = 1
	newest, err := s.history.Terms(q)
	if len(newest.Terms) > 0 {
		name.Datname = newest.Terms[0].Datname
	}
	return name, err
}

// readTimeline reads the timeline from that time on, and as far back as its last leader.
func (s pastSource) readTimeline(p *past, name status.LockName, from time.Time) error {
	each := status.EachTerm(status.ReadTerms(s.terms).Each)
	q := name.Query()
	q.From = from

	timelines, err := each.Timelines(q)
	p.timeline = deref(timelines[name])
	if err != nil || p.timeline.LastLeader() != "" {
		return err
	}

	older := name.Query()
	older.To = from
	older.Limit = searchedTerms
	_, err = each(older, func(term status.Term) error {
		p.timeline.Add(term)
		return nil
	})
	return err
}

// readTable reads the newest terms from that time on. key is the one that the lock has now.
func (s pastSource) readTable(p *past, name status.LockName, key string, from time.Time) error {
	q := name.Query()
	q.From = from
	q.Gaps = true
	q.Limit = tableTerms

	newest, err := s.history.Terms(q)
	p.Terms = s.present.Convert(newest).Terms
	p.MoreTerms = newest.Next != ""
	p.hasOnlyOtherKeys = len(newest.Terms) > 0 && !slices.ContainsFunc(newest.Terms, func(e history.Entry) bool {
		return e.Key.IsZero() || e.Key.String() == key // the oldest files have no keys
	})
	return err
}

// addPresent continues the timeline from the end of the record up to now.
func (p *past) addPresent(v *view, skew time.Duration) {
	_, from := p.timeline.Span()
	if !v.IsKnown() {
		for i := range p.Terms {
			p.Terms[i].Ongoing = false // it may have ended
		}
		p.timeline.Set(status.Period{From: cmp.Or(from, p.now), To: p.now, Kind: status.Unseen})
		return
	}

	// The record can end long before the present state began, or be empty.
	var holder string
	since := deref(v.LeaderlessSince).Add(skew)
	if v.Holder != nil {
		holder = v.Holder.Name()
		since = deref(v.Holder.TermStart)
	}
	if since.After(from) {
		from = since
	}

	p.timeline.Set(status.NewPeriod(from, p.now, history.CauseOf(v.state), holder))
}

// ledSince returns since when the current holder has led without a gap. seen is when this exporter first saw its term.
func (p *past) ledSince(seen time.Time) (start time.Time, isExact bool) {
	start = seen
	if i := slices.IndexFunc(p.Terms, func(t status.Term) bool { return t.Ongoing }); i >= 0 {
		start = p.Terms[i].Start // an earlier exporter may have seen it first
		_, isExact = p.Terms[i].Length()
	}

	for period := range p.timeline.Periods() {
		switch {
		case !period.To.After(start):
			return start, isExact
		case period.Kind == status.Gap: // the holder was silent, or waited
			return period.To, true
		}
	}
	return start, isExact
}

// termLength describes for how long the holder had the lock.
func termLength(t status.Term) string {
	length, isExact := t.Length()
	return atLeast(isExact) + status.ExactDuration(length)
}

// termEnd describes when a term ended.
func termEnd(t status.Term) string {
	switch {
	case t.Ongoing:
		return "now, last seen " + formatTime(t.LastSeen)
	case t.End == nil:
		return "last seen " + formatTime(t.LastSeen) + ", end unknown"
	case t.EndedUnseen():
		return "between " + formatTime(t.LastSeen) + " and " + formatTime(*t.End)
	default:
		return formatTime(*t.End)
	}
}
