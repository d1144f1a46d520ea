package history

import (
	"slices"
	"sort"
	"time"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Record adds the terms of a new snapshot, and what it says about their gaps.
func (s *Store) Record(target string, snapshot lockwatch.Snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()

	p := poll{s, target, snapshot.Interval}
	unsaved := len(s.unsaved)
	s.intervals[target] = snapshot.Interval

	// A program can build a snapshot without streaks. Its terms get no gaps.
	hasStreaks := slices.ContainsFunc(snapshot.Locks, func(l lockwatch.LockState) bool { return !l.Streak.End.IsZero() })
	for _, term := range snapshot.Changes {
		switch {
		case !hasStreaks:
			s.queue(p.update(term))
		case !term.End.IsZero(): // a new term is also in Locks
			p.seeEnd(term)
		}
	}

	for i := range snapshot.Locks {
		switch state := &snapshot.Locks[i]; {
		case state.Streak.End.IsZero() && state.Term != nil:
			p.update(*state.Term)
		case state.Streak.End.IsZero() || !state.Known:
		case state.Term != nil:
			p.seeHolder(state)
		default:
			p.seeFree(state)
		}
	}

	if len(snapshot.Changes) > 0 {
		s.evict()
	}
	if len(snapshot.Changes) > 0 || len(s.unsaved) > unsaved {
		select {
		case s.changed <- struct{}{}:
		default: // run has not handled the previous change yet
		}
	}
}

// set stores a term that a poll has changed. It is saved within a minute, or at once if you queue it. The caller holds
// mu.
func (s *Store) set(e *Entry) *record {
	r := s.put(newRecord(e))
	s.grown[r.recordID] = true
	return r
}

// queue adds a change to those that run saves. The caller holds mu.
func (s *Store) queue(r *record) {
	delete(s.grown, r.recordID)
	if len(s.unsaved) < 2*s.limit()+maxOutdated { // write replaces a file that lacks more changes
		s.unsaved = append(s.unsaved, r)
	}
}

// poll records one snapshot of a target. Its user holds mu.
type poll struct {
	store    *Store
	target   string
	interval time.Duration
}

// slack returns how far apart two polls can be for the time between them to count as seen.
func (p poll) slack() time.Duration { return 3 * p.interval }

// find returns the stored state of a term, and the term before it. Either can be nil.
func (p poll) find(term *lockwatch.Term) (known, previous *record) {
	id := ID{term.ID(), p.target}.recordID()
	return search(p.store.terms.get(id.lock.Value()), id)
}

// search is [poll.find] for the terms of one lock.
func search(terms []*record, id recordID) (known, previous *record) {
	i, found := slices.BinarySearchFunc(terms, &record{recordID: id}, byID)
	if found {
		known = terms[i]
	}
	if i > 0 {
		previous = terms[i-1]
	}
	return known, previous
}

// update stores a term with the gaps that it had. If it has just ended, they get the time up to its end.
func (p poll) update(term lockwatch.Term) *record {
	var e Entry
	if known, _ := p.find(&term); known != nil {
		e = known.entry()
	}
	if e.HasRecordedGaps() {
		e.advance(term.End, false, p.slack())
	}

	e.Target = p.target
	e.Term = term
	return p.store.set(&e)
}

// seeEnd stores the end of a term, unless another exporter has seen it first.
func (p poll) seeEnd(term lockwatch.Term) {
	if known := p.match(&term); known != nil {
		e := known.entry()
		if !known.isOpen() {
			return
		}
		e.setTerm(term)
		term = e.Term
	}
	p.store.queue(p.update(term))
}

// current returns the term of a lock with the start that it has in the history. That differs if another exporter has
// stored the term, or has seen it end. It returns false if the poll is older than that end.
func (p poll) current(state *lockwatch.LockState) (lockwatch.Term, bool) {
	term := *state.Term
	now := state.Streak.End
	asked := term
	asked.LastSeen = later(term.LastSeen, now)

	switch known := p.match(&asked); {
	case known == nil:
	case known.isOpen():
		e := known.entry()
		e.setTerm(term)
		return e.Term, true
	case term.Start.Before(now): // the same session has taken the lock again
		term.StartedAfter = known.end.time()
		term.Start = now
		term.LastSeen = now
		p.store.inherited[ID{term.ID(), p.target}.recordID()] = true
		return term, now.After(term.StartedAfter)
	}

	return term, true
}

// seeHolder stores the current term of a lock.
func (p poll) seeHolder(state *lockwatch.LockState) {
	term, isCurrent := p.current(state)
	if !isCurrent {
		return
	}

	known, previous := p.find(&term)
	e := Entry{Target: p.target, Gaps: noGapsYet()}
	cause := CauseOf(state)
	isChange := true

	switch {
	case known != nil:
		e = p.measured(known, state)
		// Most polls only ask whether the holder's session lives, which leaves LastSeen behind.
		e.LastSeen = later(e.LastSeen, state.Streak.After)
		hasAdvanced := e.advance(state.Streak.Start, cause == "", p.slack())
		isChange = hasAdvanced && state.Streak.Start.Equal(state.Streak.End)
	case previous == nil:
		e.Gaps = gapBefore(state)
	default:
		p.endMissed(previous, term.Start)
		_, previous = p.find(&term)
	}

	from := state.Streak.Start
	if until := e.Until(); until.After(from) && !until.After(state.Streak.End) {
		from = until // another exporter may have judged the time before differently
	}

	if state.Verdict == lockwatch.VerdictSilent && from.Equal(state.Streak.Start) {
		from = from.Add(-state.MaxHandover) // its statement was due about a check interval before the verdict
	}

	e.Term = term
	if cause != "" {
		e.add(Gap{from, state.Streak.End, cause})
	}

	if !isChange {
		p.store.set(&e)
		return
	}

	isHandover := state.Verdict.Leads() && !e.Start.Before(p.handoverFrom(state))
	if previous != nil && (known == nil || isHandover) {
		isHandover = p.closePrevious(previous, state, e.Start, isHandover)
	}
	if isHandover {
		e.markHandover(e.Start)
	}

	p.store.queue(p.store.set(&e))
}

// handoverFrom returns the earliest time at which a handover to the current holder can have begun.
func (p poll) handoverFrom(state *lockwatch.LockState) time.Time {
	// The watcher measures a handover up to the last poll without a leader.
	return state.Streak.Start.Add(-state.MaxHandover - p.interval)
}

// closePrevious accounts for the time between the previous term and the start of the next one. It reports whether that
// time is a handover: the next term must allow one (mayBeHandover), and the previous one must have ended recently.
func (p poll) closePrevious(
	previous *record, state *lockwatch.LockState, nextStart time.Time, mayBeHandover bool,
) (isHandover bool) {
	before := p.measured(previous, state)
	isLonger := before.advance(nextStart, state.Verdict.Leads(), p.slack())

	isHandover = mayBeHandover && !before.End.Before(p.handoverFrom(state))
	if isHandover {
		before.markHandover(before.End)
	}

	if (isLonger || isHandover) && *newRecord(&before) != *previous {
		previous = p.store.set(&before)
	}
	if p.store.grown[previous.recordID] {
		p.store.queue(previous)
	}

	return isHandover
}

// seeFree adds the time in which a lock is free to the term before it, if it has one.
func (p poll) seeFree(state *lockwatch.LockState) {
	terms := p.store.terms.get(lockID{p.target, state.Datname, state.Lock})
	if len(terms) > 0 {
		p.endMissed(terms[len(terms)-1], state.Streak.End)
	}

	// After the server's clock was set back, the last terms lie in the future, or end there.
	from := state.Streak.Start
	future := newInstant(from.Add(p.slack()))
	terms = terms[:sort.Search(len(terms), func(i int) bool { return future.before(terms[i].start) })]
	if len(terms) == 0 {
		return
	}

	e := p.measured(terms[len(terms)-1], state)
	isChange := e.advance(from, false, p.slack())
	if !future.before(newInstant(e.End)) {
		from = later(from, e.End)
	}
	e.add(Gap{from, state.Streak.End, CauseOf(state)})

	r := p.store.set(&e)
	if isChange {
		p.store.queue(r)
	}
}

// measured returns the entry of a record, ready for more gaps. A term from a line without gaps first gets those with
// which a timeline has drawn it.
func (p poll) measured(r *record, state *lockwatch.LockState) Entry {
	e := r.entry()
	if !e.HasRecordedGaps() {
		end := e.End
		e.Gaps = noGapsYet()
		e.End = time.Time{}

		if cause := Presume(&e.Term, state); cause != "" {
			e.add(Gap{e.Start, e.LastSeen, cause})
		}
		e.advance(end, false, p.slack())
		e.End = end
	}

	return e
}

// gapBefore returns the gap that the watcher has measured before the first term of a lock, if any.
func gapBefore(state *lockwatch.LockState) []Gap {
	gap := state.OpenGap
	if n := len(state.RecentGaps); n > 0 && gap.Start.IsZero() {
		gap = state.RecentGaps[n-1]
	}
	if state.Terms > 1 || gap.Length == 0 {
		return noGapsYet()
	}
	start := state.Streak.End.Add(gap.Start.Sub(state.SeenAt))
	return []Gap{{start, start.Add(gap.Length), Cause(lockwatch.VerdictFree)}}
}
