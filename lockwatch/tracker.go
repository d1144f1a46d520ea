package lockwatch

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// lockTracker follows all locks of a target from poll to poll. Only the goroutine that polls uses it.
type lockTracker struct {
	cfg   Config
	locks map[lockID]*trackedLock
	// suspended are open terms that the polls cannot see. They come from an earlier Watcher, or from a cluster or database
	// that the connection no longer uses.
	suspended map[lockID][]Term
	missing   map[lockID]bool // databases named in the configuration that the last poll did not find
}

// lockID identifies a lock in a database.
type lockID struct {
	lock    int // index in Config.Locks
	datname string
}

func newLockTracker(cfg Config) lockTracker {
	t := lockTracker{cfg: cfg, locks: make(map[lockID]*trackedLock), suspended: make(map[lockID][]Term)}
	for _, term := range cfg.Resume {
		lock := slices.IndexFunc(cfg.Locks, func(l Lock) bool { return l.Name == term.Lock })
		if lock >= 0 && term.End.IsZero() {
			t.suspend(lockID{lock, term.Datname}, term)
		}
	}
	return t
}

// maxSuspended limits the number of locks with suspended terms. Only a server that invents databases reaches it.
const maxSuspended = 10_000

func (t *lockTracker) suspend(id lockID, term Term) {
	if len(t.suspended) < maxSuspended || t.suspended[id] != nil {
		t.suspended[id] = append(t.suspended[id], term)
	}
}

// resume removes and returns those suspended terms of a lock that a poll of this server can see.
func (t *lockTracker) resume(id lockID, server Server) (resumed []Term) {
	var unrelated []Term
	for _, term := range t.suspended[id] {
		if term.isUnrelated(t.cfg.Locks[id.lock].Key, server) {
			unrelated = append(unrelated, term)
		} else {
			resumed = append(resumed, term)
		}
	}

	t.suspended[id] = unrelated
	if unrelated == nil {
		delete(t.suspended, id)
	}

	return resumed
}

// update records a poll and returns the terms that ended or started. known is false if the poll failed, or if the
// server is a hot standby, whose locks are not the primary's.
func (t *lockTracker) update(result pollResult, known bool, timing pollTiming) (changes []Term) {
	if !known {
		for _, lock := range t.locks {
			lock.state.setUnknown()
		}
		return nil
	}

	t.missing = make(map[lockID]bool)
	for i, lock := range t.cfg.Locks {
		for _, datname := range lock.Databases {
			if datname != AllDatabases {
				t.missing[lockID{i, datname}] = true
			}
		}
	}

	seen := make(map[lockID]bool)
	for _, database := range result.databases {
		for i, lock := range t.cfg.Locks {
			id := lockID{i, database.datname}
			if !lock.watches(database) && !t.keepsWatching(id, result.server) {
				continue
			}
			seen[id] = true
			delete(t.missing, id)

			o := database.observation(lock.Key)
			if o.holders == 0 {
				o.elsewhere = t.heldElsewhere(lock.Key, result)
				o.heldAs = database.heldAs(lock.Key)
			}
			o.pollTiming = timing
			o.server = result.server
			o.serverNow = result.serverNow
			o.queriedAt = result.serverNow.Add(-result.queryTime)

			changes = append(changes, t.updateLock(id, o)...)
		}
	}

	t.expectPastLeaders(result, timing)
	return append(changes, t.updateUnseen(result, seen)...)
}

// heldElsewhere returns the databases in which the key is held exclusively, but not watched.
func (t *lockTracker) heldElsewhere(key lockkey.Key, result pollResult) (names []string) {
	for _, d := range result.databases {
		isWatched := func(lock Lock) bool {
			return lock.Key == key && (lock.watches(d) || slices.Contains(lock.Databases, AllDatabases))
		}
		if d.locks[key].holder != nil && !slices.ContainsFunc(t.cfg.Locks, isWatched) {
			names = append(names, d.datname)
		}
	}

	slices.Sort(names)
	return names
}

// updateLock records what a poll saw of one lock.
func (t *lockTracker) updateLock(id lockID, o observation) (changes []Term) {
	lock := t.locks[id]
	if lock == nil {
		lock = newTrackedLock(id.datname, t.cfg.Locks[id.lock], t.cfg.CheckInterval)
		t.locks[id] = lock
	}

	if lock.previous.server.isOtherCluster(o.server) {
		open := lock.reset()
		if open != nil {
			t.suspend(id, *open)
		}
	}

	if patterns := t.cfg.Locks[id.lock].ExpectedApplicationNames; o.holder != nil && !o.sessionEnded && len(patterns) > 0 {
		o.holder.Foreign = !isExpected(o.holder.ApplicationName, patterns)
	}

	resumed := t.resume(id, o.server)
	if len(resumed) > 0 && !lock.hadLeader { // the leader may have stopped while no poll saw it
		lock.hadLeader = t.hadLeaderBefore(lock, resumed)
	}

	return lock.observe(o, resumed...)
}

// hadLeaderBefore is [Config.HadLeader] with its default.
func (t *lockTracker) hadLeaderBefore(lock *trackedLock, resumed []Term) bool {
	if t.cfg.HadLeader == nil {
		return slices.ContainsFunc(resumed, lock.mayHaveLed)
	}
	return t.cfg.HadLeader(lock.state.Datname, lock.state.Lock)
}

// updateUnseen updates the locks whose database the poll did not find. It returns the terms that ended with a database.
func (t *lockTracker) updateUnseen(result pollResult, seen map[lockID]bool) (changes []Term) {
	for id, lock := range t.locks {
		switch {
		case seen[id]:
		case t.missing[id]:
			lock.state.setUnknown() // its counters continue when the database returns
		default: // the database was dropped, or the connection uses another one now
			open := lock.reset()
			if open != nil {
				t.suspend(id, *open)
			}
			delete(t.locks, id)
		}
	}

	for id := range t.suspended {
		// With AllDatabases, a poll finds every database. This one was therefore dropped, which ended its sessions.
		if !seen[id] && !t.missing[id] && slices.Contains(t.cfg.Locks[id.lock].Databases, AllDatabases) {
			for _, term := range t.resume(id, result.server) {
				changes = append(changes, term.withEnd(result.serverNow))
			}
		}
	}

	return changes
}

// keepsWatching reports whether AllDatabases includes a database only because the lock was watched there before. Such a
// database may now refuse connections or be a template, but its existing sessions continue.
func (t *lockTracker) keepsWatching(id lockID, server Server) bool {
	lock := t.cfg.Locks[id.lock]
	return slices.Contains(lock.Databases, AllDatabases) &&
		(t.locks[id] != nil || slices.ContainsFunc(t.suspended[id], func(term Term) bool {
			return !term.isUnrelated(lock.Key, server)
		}))
}

// watches reports whether the configuration includes the database.
func (l Lock) watches(d databaseResult) bool {
	if len(l.Databases) == 0 {
		return d.isCurrent
	}
	return slices.Contains(l.Databases, d.datname) || d.isRegular && slices.Contains(l.Databases, AllDatabases)
}

// checkDatabases returns an error if the last poll found no database in which a lock is watched.
func (t *lockTracker) checkDatabases() error {
	for _, lock := range t.locks {
		if lock.state.Known {
			return nil
		}
	}
	if missing := t.missingDatabases(); len(missing) > 0 {
		return fmt.Errorf("%w: %s", ErrDatabaseNotFound, strings.Join(missing, ", "))
	}
	return errors.New("the server has no database to watch")
}

// missingDatabases returns the names of the configured databases that the last poll did not find.
func (t *lockTracker) missingDatabases() []string {
	var names []string
	for id := range t.missing {
		names = append(names, id.datname)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// expire ends a poll. It marks the locks that no poll has seen for too long, and counts the time of the unknown ones.
func (t *lockTracker) expire(timing pollTiming) {
	for _, lock := range t.locks {
		lock.state.expire(timing.at, timing.validity)
		if !lock.state.Known && !lock.isUnused() {
			lock.gaps.count("", timing.at)
		}
	}
}

// ids returns all locks, ordered by Config.Locks and then by database name.
func (t *lockTracker) ids() []lockID {
	return slices.SortedFunc(maps.Keys(t.locks), func(a, b lockID) int {
		return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.datname, b.datname))
	})
}

// states returns the state of each lock.
func (t *lockTracker) states() []LockState {
	states := make([]LockState, len(t.locks))
	for i, id := range t.ids() {
		states[i] = t.locks[id].state
		states[i].Leadership = t.locks[id].gaps.Leadership
		if t.locks[id].needsLeader() { // the alerts expect a leader only where Led is above zero
			states[i].Led = max(states[i].Led, time.Millisecond)
		}
	}
	return states
}
