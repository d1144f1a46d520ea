package history

import (
	"iter"
	"maps"
)

// index has the terms of each lock, by target. Each list is sorted by [byID], and none is empty.
type index map[string]map[lockID][]*record

func (x index) get(lock lockID) []*record { return x[lock.target][lock] }

// set replaces the terms of a lock. You may call it for the current lock of an iteration.
func (x index) set(lock lockID, terms []*record) {
	if x[lock.target] == nil {
		x[lock.target] = make(map[lockID][]*record)
	}
	x[lock.target][lock] = terms

	if len(terms) == 0 {
		delete(x[lock.target], lock)
	}
	if len(x[lock.target]) == 0 {
		delete(x, lock.target)
	}
}

// all iterates over the locks of all targets.
func (x index) all() iter.Seq2[lockID, []*record] {
	return func(yield func(lockID, []*record) bool) {
		for _, locks := range x {
			for lock, terms := range locks {
				if !yield(lock, terms) {
					return
				}
			}
		}
	}
}

// selected iterates over the locks that a query selects.
func (x index) selected(q Query) iter.Seq2[lockID, []*record] {
	if q.Target != "" && q.Datname != "" && q.Lock != "" {
		lock := lockID{q.Target, q.Datname, q.Lock}
		return func(yield func(lockID, []*record) bool) { yield(lock, x.get(lock)) }
	}

	locks := x.all()
	if q.Target != "" {
		locks = maps.All(x[q.Target])
	}

	return func(yield func(lockID, []*record) bool) {
		for lock, terms := range locks {
			if q.matches(lock) && !yield(lock, terms) {
				return
			}
		}
	}
}
