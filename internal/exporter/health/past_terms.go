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
	var all []*sighting
	byPID := make(map[uint32][]*sighting)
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
			next := &sighting{newest.Terms[i], term}
			if known := slices.IndexFunc(byPID[term.PID], next.isSameTerm); known >= 0 {
				byPID[term.PID][known].join(term)
				continue
			}

			all = append(all, next)
			byPID[term.PID] = append(byPID[term.PID], next)
		}
	}

	slices.SortStableFunc(all, func(a, b *sighting) int { return b.term.Start.Compare(a.term.Start) })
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

// isSameTerm reports whether another target has recorded the same term.
func (s *sighting) isSameTerm(known *sighting) bool {
	return known.entry.Target != s.entry.Target && known.entry.Is(&s.entry.Term)
}

// join adds what another target has seen of the term.
func (s *sighting) join(other status.Term) {
	joined := s.term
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

	s.term = joined
}
