package lockwatch

import (
	"time"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// Scene is the state of a simulated server.
type Scene struct {
	Holder        *Holder // nil if the lock is free
	Term          uint32  // number of the holder's term; 0 if it does not use the library
	LastStatement time.Time
	Waits         bool // for transactions of an earlier term
}

// Simulated is the tracker of a Watcher, for tests of other packages that give it scenes in place of a server.
type Simulated struct {
	locks  lockTracker
	last   Scene
	readAt time.Time
}

// NewSimulated returns a tracker of the default election, which continues the terms.
func NewSimulated(resume []Term) *Simulated {
	cfg := Config{Locks: []Lock{{Name: "lock", Key: lockkey.BackgroundLeader()}}, Resume: resume}
	return &Simulated{locks: newLockTracker(cfg.withDefaults())}
}

// Poll polls now, and fails if scene is nil. Like a Watcher, it reads pg_locks only if asking is not enough.
func (s *Simulated) Poll(scene *Scene) Snapshot {
	now := time.Now().UTC()
	snapshot, questions := Snapshot{Interval: time.Second}, s.locks.questions()
	switch {
	case scene == nil:
		s.locks.update(pollResult{}, false, pollAt(now))
	case !s.locks.isSearching(questions) && now.Sub(s.readAt) < rereadAfter &&
		scene.Holder == s.last.Holder && scene.Term == s.last.Term:
		questions[0].status = holderStatus{serverNow: now, lastStatement: scene.LastStatement}
		s.locks.confirm(questions, pollAt(now))
	default:
		snapshot.Changes = s.locks.update(scene.read(now), true, pollAt(now))
		s.last, s.readAt = *scene, now
	}
	s.locks.expire(pollAt(now))
	snapshot.Locks = s.locks.states()
	return snapshot
}

func (s *Scene) read(now time.Time) pollResult {
	result, key := of("db", now, s.Holder), lockkey.BackgroundLeader()
	if locks := result.databases["db"].locks; s.Holder != nil {
		locks[key] = observation{
			holders: 1, holder: s.Holder, term: s.Term, lastStatement: s.LastStatement, isBeginning: s.Waits,
			activity: Activity{HasTerm: s.Term != 0, HeartbeatAge: new(now.Sub(s.LastStatement))},
		}
		locks[key.Barrier()] = observation{sharedSince: []time.Time{{}}}
	}
	return result
}
