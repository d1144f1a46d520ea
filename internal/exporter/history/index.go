package history

import (
	"iter"
	"maps"
)

// index has the terms of each lock. Each list is sorted by [byID], and none is empty.
type index struct {
	byTarget map[string]map[lockID][]*record
	targets  map[lockID]map[string]bool // those that have terms of a lock, by that lock without its target
}

func newIndex() index {
	return index{byTarget: make(map[string]map[lockID][]*record), targets: make(map[lockID]map[string]bool)}
}

func (x index) get(lock lockID) []*record { return x.byTarget[lock.target][lock] }

// set replaces the terms of a lock. You may call it for the current lock of an iteration.
func (x index) set(lock lockID, terms []*record) {
	onAnyTarget := lockID{AnyTarget, lock.datname, lock.name}
	if len(terms) == 0 {
		deleteNested(x.byTarget, lock.target, lock)
		deleteNested(x.targets, onAnyTarget, lock.target)
		return
	}

	setNested(x.byTarget, lock.target, lock, terms)
	setNested(x.targets, onAnyTarget, lock.target, true)
}

func setNested[A, B comparable, V any](m map[A]map[B]V, a A, b B, value V) {
	if m[a] == nil {
		m[a] = make(map[B]V)
	}
	m[a][b] = value
}

func deleteNested[A, B comparable, V any](m map[A]map[B]V, a A, b B) {
	delete(m[a], b)
	if len(m[a]) == 0 {
		delete(m, a)
	}
}

// all iterates over the locks of all targets.
func (x index) all() iter.Seq2[lockID, []*record] {
	return func(yield func(lockID, []*record) bool) {
		for _, locks := range x.byTarget {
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
		locks = maps.All(x.byTarget[q.Target])
	}

	return func(yield func(lockID, []*record) bool) {
		for lock, terms := range locks {
			if q.matches(lock) && !yield(lock, terms) {
				return
			}
		}
	}
}
