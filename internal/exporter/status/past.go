package status

import (
	"cmp"
	"errors"
	"math"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
)

// EachTerm calls visit for the terms of a query, newest first, up to the query's Limit, or for all without one. It
// reports whether the Limit has left terms out.
type EachTerm func(q history.Query, visit func(Term) error) (isCut bool, err error)

// EachTermOfFile returns the terms of a history that no exporter records. That does not tell which terms are ongoing.
func EachTermOfFile(store *history.Store) EachTerm {
	return func(q history.Query, visit func(Term) error) (bool, error) {
		return store.Each(q, func(e history.Entry) error { return visit(TermSet(nil).newTerm(e)) })
	}
}

// ReadTerms returns one page of terms, from a history or from the API.
type ReadTerms func(history.Query) (TermsResponse, error)

// Each is an [EachTerm] that reads one page after the other.
func (read ReadTerms) Each(q history.Query, visit func(Term) error) (isCut bool, err error) {
	left := cmp.Or(q.Limit, math.MaxInt)

	for more := true; more; more = q.Cursor != "" && left > 0 {
		q.Limit = min(left, MaxTerms)
		page, err := read(q)
		if err != nil {
			return false, err
		}
		if page.Next != "" && page.Next == q.Cursor {
			return false, errors.New("the same page came twice: does a proxy drop the query string?")
		}

		for _, term := range page.Terms {
			if err := visit(term); err != nil {
				return false, err
			}
		}

		left -= len(page.Terms)
		q.Cursor = page.Next
	}

	return q.Cursor != "", nil
}

// LockName identifies a lock in one database of a target.
type LockName struct{ Target, Datname, Lock string }

// Query returns a query for all terms of the lock.
func (n LockName) Query() history.Query {
	return history.Query{Target: n.Target, Datname: n.Datname, Lock: n.Lock}
}

// Timelines has a timeline for each lock.
type Timelines map[LockName]*Timeline

// Add is [Timeline.Add] for the lock of the term.
func (all Timelines) Add(term Term) {
	name := term.LockName()
	if all[name] == nil {
		all[name] = &Timeline{}
	}
	all[name].Add(term)
}

// Timelines returns the timelines of the locks that have a record between the query's From and To. Within that period,
// each is the same as that of the whole history. The query's Limit does not apply.
func (each EachTerm) Timelines(q history.Query) (Timelines, error) {
	all := make(Timelines)
	add := func(term Term) error {
		all.Add(term)
		return nil
	}

	// The period can end in a handover, which only the next term reveals.
	wider := history.Query{Target: q.Target, Datname: q.Datname, Lock: q.Lock, From: q.From, Gaps: true}
	if !q.To.IsZero() {
		wider.To = q.To.Add(Inexact)
	}
	if _, err := each(wider, add); err != nil {
		return nil, err
	}

	// The time before the first of these terms counts if there is an older one. Otherwise the history begins there.
	for name, timeline := range all {
		if begin, _ := timeline.Span(); q.From.IsZero() || !begin.After(q.From) {
			continue
		}

		older := name.Query()
		older.To = q.From
		older.Limit = 1
		if _, err := each(older, add); err != nil {
			return nil, err
		}
	}

	return all, nil
}
