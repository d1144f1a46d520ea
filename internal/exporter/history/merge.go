package history

import (
	"slices"
	"sort"
	"time"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// During a rollout, two exporters see the same terms, each at the times of its own polls. What the file has stays as it
// is. The exporter that takes the file over adds only the terms that the file lacks, and the time after the file's end.

// merge adds the terms of a file.
func (s *Store) merge(terms content) {
	saved := make(map[lockID][]*record)
	for _, r := range terms.sorted() {
		saved[r.lock.Value()] = append(saved[r.lock.Value()], r)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	for lock, list := range saved {
		last := list[len(list)-1]
		if known, _ := search(s.terms.get(lock), last.recordID); known == nil && s.loaded == nil && last.isOpen() {
			s.inherited[last.recordID] = true
		}

		own := slices.DeleteFunc(s.terms.get(lock), func(r *record) bool {
			return terms[r.recordID] != nil && *terms[r.recordID] == *r
		})
		s.terms.set(lock, list)
		poll{s, lock.target, s.intervals[lock.target]}.addOwn(own, last)
	}
}

// addOwn adds what this exporter saw of a lock to the terms of the file, which end with newest.
func (p poll) addOwn(own []*record, newest *record) {
	for _, r := range own {
		seen := r.entry()
		switch known := p.match(&seen.Term); {
		case known == nil:
			p.store.put(r)
		case known.isOpen():
			p.continueTerm(known, &seen)
		default:
			p.splitTerm(&seen, new(newest.entry()).Until())
		}
	}

	for _, r := range own {
		seen := r.entry()
		terms := p.store.terms.get(r.lock.Value())
		if known, previous := p.find(&seen.Term); known != nil {
			p.endMissed(previous, seen.Start)
		}

		next := sort.Search(len(terms), func(i int) bool { return !terms[i].start.before(newInstant(seen.Until())) })
		if r.isOpen() || next == 0 {
			continue
		}

		// Between two terms, a file whose lines have no gaps can lack the gap.
		last := terms[next-1]
		if !last.start.before(newest.start) || terms[next].start.time().Sub(new(last.entry()).Until()) > p.slack() {
			p.continueGaps(last, &seen)
		}
	}
}

// continueTerm adds the later part of a term that has no end in the file.
func (p poll) continueTerm(known *record, seen *Entry) {
	e := p.measuredLike(known, seen)
	from := e.Until()
	if !seen.Until().After(from) {
		return
	}

	if seen.HasRecordedGaps() {
		e.advance(seen.Start, len(seen.Gaps) == 0, p.slack())
	}
	for _, gap := range seen.Gaps {
		if seen.End.IsZero() || gap.Start.Before(seen.End) {
			p.addFrom(&e, gap, from)
		}
	}

	e.setTerm(seen.Term)
	if !e.End.IsZero() {
		e.End = later(e.End, from)
	}

	p.store.put(newRecord(&e))
}

// splitTerm adds as a new term what polls saw of a holder after the end of the file, in which its term has ended. The
// session has taken the lock again, and this exporter has missed the break.
func (p poll) splitTerm(seen *Entry, fileEnd time.Time) {
	start := fileEnd
	for _, gap := range seen.Gaps {
		if gap.Cause == Unknown && !gap.Start.After(start) {
			start = later(start, gap.End)
		}
	}

	if seen.LastSeen.After(fileEnd) && !seen.LastSeen.Before(start) {
		e := Entry{Target: p.target, Term: seen.Term, Gaps: noGapsYet()}
		e.StartedAfter = fileEnd
		e.Start = start
		e.LastSeen = start
		e.End = time.Time{}

		_, previous := p.find(&e.Term)
		p.endMissed(previous, start)

		r := p.store.put(newRecord(&e))
		p.store.inherited[r.recordID] = true
		p.continueTerm(r, seen)
	}
}

// continueGaps adds those gaps after the end of seen that the last term before them lacks.
func (p poll) continueGaps(last *record, seen *Entry) {
	e := p.measuredLike(last, seen)
	from := later(e.Until(), seen.End)
	if !seen.HasRecordedGaps() || !seen.Until().After(e.Until()) {
		return
	}

	e.advance(from, false, p.slack())
	if e.End.IsZero() {
		e.End = from
	}

	for _, gap := range seen.Gaps {
		p.addFrom(&e, gap, from)
	}

	p.store.put(newRecord(&e))
}

// addFrom adds the part of a gap that lies after a time. If it is a handover, so is the part that the entry has.
func (p poll) addFrom(e *Entry, gap Gap, from time.Time) {
	if !gap.End.After(from) {
		return
	}
	if gap.Cause == Handover {
		e.markHandover(later(gap.Start.Add(-p.interval), e.End))
	}
	e.add(Gap{later(gap.Start, from), gap.End, gap.Cause})
}

// measuredLike returns the entry of a record, ready for the gaps of another.
func (p poll) measuredLike(r *record, other *Entry) Entry {
	if !other.HasRecordedGaps() {
		return r.entry()
	}
	return p.measured(r, &lockwatch.LockState{})
}

// match returns the stored state of a term, which has other times if another exporter stored it. It can be nil.
func (p poll) match(term *lockwatch.Term) *record {
	known, _ := p.find(term)
	if known != nil && known.isOpen() {
		return known
	}

	terms := p.store.terms.get(lockID{p.target, term.Datname, term.Lock})
	start := newInstant(term.Start)
	if !term.End.IsZero() {
		terms = terms[:sort.Search(len(terms), func(i int) bool { return !terms[i].start.before(newInstant(term.End)) })]
	}

	for _, r := range slices.Backward(terms) {
		if !r.isOpen() && !start.before(r.end) {
			break
		}
		if r.pid == term.Holder.PID && new(r.entry()).Is(term) {
			return r
		}
	}

	return known
}

// endMissed ends a term that only the other exporter saw, because a poll at that time has found its holder gone.
func (p poll) endMissed(r *record, at time.Time) {
	if r != nil && r.isOpen() && p.store.inherited[r.recordID] && r.lastSeen.before(newInstant(at)) {
		term := r.entry().Term
		term.End = at
		p.store.queue(p.update(term))
	}
}

// Is reports whether the entry can be that term: it has the same session, and no poll has seen them apart.
func (e *Entry) Is(term *lockwatch.Term) bool {
	fits := func(a, b *lockwatch.Term) bool {
		return !a.StartedAfter.After(b.LastSeen) && (a.End.IsZero() || b.Start.Before(a.End))
	}
	a := e.Holder.BackendStart
	b := term.Holder.BackendStart
	return e.Holder.PID == term.Holder.PID && (a.IsZero() || b.IsZero() || a.Equal(b)) && e.Key == term.Key &&
		e.Server.Started.Equal(term.Server.Started) && fits(&e.Term, term) && fits(term, &e.Term)
}

// setTerm sets a later state of the term. Its start stays, because that identifies it.
func (e *Entry) setTerm(term lockwatch.Term) {
	term.StartedAfter = e.StartedAfter
	term.Start = e.Start
	term.LastSeen = later(term.LastSeen, e.LastSeen)
	e.Term = term
}
