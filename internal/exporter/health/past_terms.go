package health

import (
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// tableTerms is the maximum number of terms in the table of a card.
const tableTerms = 10

// sighting is a term as one target has recorded it.
type sighting struct {
	entry history.Entry
	term  status.Term
}

// readTable reads the newest terms of that length of time. The first witness is the card's own.
func (s pastSource) readTable(p *Past, witnesses []witness, length time.Duration) error {
	var all []sighting
	for _, w := range witnesses {
		q := w.name.Query()
		q.From = w.now.Add(-length)
		q.Gaps = true
		q.Limit = tableTerms

		newest, err := s.history.Terms(q)
		if err != nil {
			return err
		}

		p.MoreTerms = p.MoreTerms || newest.Next != ""
		for i, term := range s.present.Convert(newest).Terms {
			term.Ongoing = term.Ongoing && w.IsKnown() // otherwise, it may have ended
			all = addSighting(all, sighting{newest.Terms[i], term})
		}
	}

	slices.SortStableFunc(all, func(a, b sighting) int { return b.term.Start.Compare(a.term.Start) })
	p.MoreTerms = p.MoreTerms || len(all) > tableTerms
	p.hasOnlyOtherKeys = len(all) > 0

	for _, one := range all[:min(len(all), tableTerms)] {
		p.Terms = append(p.Terms, one.term)
		if key := one.entry.Key; key.IsZero() || key.String() == witnesses[0].Key { // the oldest files have no keys
			p.hasOnlyOtherKeys = false
		}
	}
	return nil
}

// addSighting adds a term, or joins it with what another target has seen of it.
func addSighting(all []sighting, next sighting) []sighting {
	i := slices.IndexFunc(all, func(known sighting) bool {
		return known.entry.Target != next.entry.Target && known.entry.Is(&next.entry.Term)
	})
	if i < 0 {
		return append(all, next)
	}

	joined := all[i].term
	other := next.term
	if other.LastSeen.After(joined.LastSeen) {
		joined, other = other, joined
	}

	if other.Start.Before(joined.Start) {
		joined.StartedAfter = other.StartedAfter
		joined.Start = other.Start
	}
	if other.End != nil && (joined.End == nil || other.End.Before(*joined.End)) {
		joined.End = other.End
	}
	joined.Ongoing = (joined.Ongoing || other.Ongoing) && joined.End == nil

	all[i].term = joined
	return all
}
