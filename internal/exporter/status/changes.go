package status

import (
	"cmp"
	"slices"
	"strings"
)

// Changes finds the locks whose state has changed. The zero value has seen no lock. Goroutines may not share it.
type Changes struct {
	last map[string]map[lockID]string // the text of each lock, by target
}

// lockID identifies a lock in a database. While a target is down, datname is empty.
type lockID struct{ lock, datname string }

// Removed is a lock that is no longer watched. An empty Datname means all databases.
type Removed struct{ Target, Datname, Lock string }

// String describes the removal in one line.
func (r Removed) String() string {
	return strings.TrimRight(r.Target+" "+r.Lock+" "+r.Datname, " ") + ": no longer watched"
}

// Update receives the state of all locks of a target, and compares it with that of the last call.
func (c *Changes) Update(target string, locks []Lock) (changed []Lock, removed []Removed) {
	last := c.last[target]
	current := make(map[lockID]string)
	isWatched := make(map[string]bool)

	for _, lock := range locks {
		id := lockID{lock.Lock, lock.Datname}
		current[id] = lock.String()
		isWatched[lock.Lock] = true
		if last[id] != current[id] {
			changed = append(changed, lock)
		}
	}

	for id := range last {
		if _, there := current[id]; there || id.datname == "" && isWatched[id.lock] {
			continue
		}
		if _, isDown := current[lockID{id.lock, ""}]; isDown {
			current[id] = "" // report it again when the target is up
		} else {
			removed = append(removed, Removed{target, id.datname, id.lock})
		}
	}
	slices.SortFunc(removed, func(a, b Removed) int {
		return cmp.Or(cmp.Compare(a.Lock, b.Lock), cmp.Compare(a.Datname, b.Datname))
	})

	if c.last == nil {
		c.last = make(map[string]map[lockID]string)
	}
	c.last[target] = current
	if len(current) == 0 {
		delete(c.last, target)
	}

	return changed, removed
}
