package history

import (
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Record adds the terms of a new snapshot, and what it says about their gaps.
func (s *Store) Record(target string, snapshot lockwatch.Snapshot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, unsaved := poll{s, target, snapshot.Interval}, len(s.unsaved)
	// A program can build a snapshot without streaks. Its terms get no gaps.
	hasStreaks := slices.ContainsFunc(snapshot.Locks, func(l lockwatch.LockState) bool { return isMeasured(&l) })
	for _, term := range snapshot.Changes {
		if !hasStreaks || !term.End.IsZero() { // a new term is also in Locks
			s.queue(p.update(term))
		}
	}
	s.lastSeen[target] = nil
	for i := range snapshot.Locks {
		var r *record
		switch state := &snapshot.Locks[i]; {
		case isMeasured(state) && state.Term != nil:
			r = p.seeHolder(state)
		case isMeasured(state):
			r = p.seeFree(state)
		case state.Term != nil:
			r = p.update(*state.Term)
		}
		if r != nil {
			s.lastSeen[target] = append(s.lastSeen[target], r)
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

func isMeasured(state *lockwatch.LockState) bool { return state.Known && !state.Streak.End.IsZero() }

// queue adds a change to those that run saves. The caller holds mu.
func (s *Store) queue(r *record) {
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
	terms := p.store.terms.get(id.lock.Value())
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
	if e.Gaps != nil {
		e.advance(term.End, false, p.slack())
	}
	e.Target, e.Term = p.target, term
	return p.store.put(newRecord(&e))
}

// seeHolder stores the current term of a lock.
func (p poll) seeHolder(state *lockwatch.LockState) *record {
	known, previous := p.find(state.Term)
	e, cause, isChange := Entry{Target: p.target, Gaps: []Gap{}}, CauseOf(state), true
	switch {
	case known != nil:
		e = p.measured(known, state)
		// Most polls only ask whether the holder's session lives, which leaves LastSeen behind.
		e.LastSeen = later(e.LastSeen, state.Streak.After)
		isChange = e.advance(state.Streak.Start, cause == "", p.slack()) && state.Streak.Start.Equal(state.Streak.End)
	case previous == nil:
		e.Gaps = gapBefore(state)
	}
	if e.Term = *state.Term; cause != "" {
		e.add(Gap{state.Streak.Start, state.Streak.End, cause})
	}
	if !isChange {
		return p.store.put(newRecord(&e))
	}
	// The watcher measures a handover up to the last poll without a leader.
	handoverFrom := state.Streak.Start.Add(-state.MaxHandover - p.interval)
	isHandover := state.Verdict.Leads() && !e.Start.Before(handoverFrom)
	if previous != nil && (known == nil || isHandover) {
		before := p.measured(previous, state)
		isLonger := before.advance(e.Start, state.Verdict.Leads(), p.slack())
		if isHandover = isHandover && !before.End.Before(handoverFrom); isHandover {
			before.markHandover(before.End)
		}
		if r := newRecord(&before); (isLonger || isHandover) && *r != *previous {
			p.store.queue(p.store.put(r))
		}
	}
	if isHandover {
		e.markHandover(e.Start)
	}
	r := p.store.put(newRecord(&e))
	p.store.queue(r)
	return r
}

// seeFree adds the time in which a lock is free to its last term. It returns nil if there is none.
func (p poll) seeFree(state *lockwatch.LockState) *record {
	terms := p.store.terms.get(lockID{p.target, state.Datname, state.Lock})
	if len(terms) == 0 {
		return nil
	}
	e := p.measured(terms[len(terms)-1], state)
	isChange := e.advance(state.Streak.Start, false, p.slack())
	e.add(Gap{later(state.Streak.Start, e.End), state.Streak.End, CauseOf(state)})
	r := p.store.put(newRecord(&e))
	if isChange {
		p.store.queue(r)
	}
	return r
}

// measured returns the entry of a record, ready for more gaps. A term of an earlier release first gets the gaps with
// which a timeline has drawn it.
func (p poll) measured(r *record, state *lockwatch.LockState) Entry {
	e := r.entry()
	if e.Gaps == nil {
		end := e.End
		e.Gaps, e.End = []Gap{}, time.Time{}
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
		return []Gap{}
	}
	start := state.Streak.End.Add(gap.Start.Sub(state.SeenAt))
	return []Gap{{start, start.Add(gap.Length), Cause(lockwatch.VerdictFree)}}
}
