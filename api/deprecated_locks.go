package api

import (
	"errors"
	"fmt"
	"time"

	current "github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Target is a server that a watcher polls.
type Target struct {
	Name   string
	Labels map[string]string
	Locks  []lockwatch.Lock
	Source Source
}

// Source provides the state of a target. [lockwatch.Watcher] implements it.
type Source interface {
	Snapshot() lockwatch.Snapshot
}

// LocksOf returns the state of each lock in each database. It is unknown if the snapshot is too old at that time.
func (t Target) LocksOf(s lockwatch.Snapshot, now time.Time) []Lock {
	return convert(t.current().LockStates(currentSnapshot(s, now)), newLock)
}

func (t Target) current() status.Target {
	return status.Target{
		Name: t.Name, Labels: t.Labels, Locks: t.Locks,
		WasHeld:  func(string, string) bool { return true }, // this package lists all databases
		Snapshot: func() lockwatch.Snapshot { return currentSnapshot(t.Source.Snapshot(), time.Now()) },
	}
}

// currentSnapshot completes a snapshot that a program has kept for a while, or has built from the deprecated fields.
func currentSnapshot(s lockwatch.Snapshot, now time.Time) lockwatch.Snapshot {
	switch {
	case s.Err != nil:
	case s.At.IsZero():
		s.Err = errors.New("the target was not polled yet")
	case !s.Fresh(now):
		s.Err = fmt.Errorf("the last poll ended %v ago", now.Sub(s.At).Round(time.Millisecond))
	}
	s = current.SnapshotFromDeprecated(s)
	for i, state := range s.Locks {
		switch {
		case !state.Known || state.Verdict != "":
		case state.Term == nil:
			s.Locks[i].Verdict = lockwatch.VerdictFree
		default:
			s.Locks[i].Verdict = lockwatch.VerdictLeads
			if age := state.Term.Holder.HeartbeatAge; age >= 0 {
				s.Locks[i].Activity.HeartbeatAge = &age
			}
		}
	}
	return s
}

// LocksAnswer is the response of /api/v1/locks.
type LocksAnswer struct {
	Locks   []Lock         `json:"locks"`
	Targets []TargetAnswer `json:"targets"`
}

// TargetAnswer describes a target.
type TargetAnswer status.TargetState

// Verdict is the state of a lock.
type Verdict string

// The states of a lock.
const (
	Held     = Verdict(status.Held)
	Unheld   = Verdict(status.Unheld)
	Multiple = Verdict(status.Multiple)
	Unknown  = Verdict(status.Unknown)
)

// Lock describes one lock in one database. Unknown values are nil or empty.
type Lock struct {
	Target  string            `json:"target"`
	Labels  map[string]string `json:"labels,omitempty"`
	Datname string            `json:"datname,omitempty"`
	Lock    string            `json:"lock"`
	Key     string            `json:"key"`
	Verdict Verdict           `json:"verdict"`
	Holders *int              `json:"holders,omitempty"`
	Waiters *int              `json:"waiters,omitempty"`
	Holder  *Holder           `json:"holder,omitempty"`
	Error   string            `json:"error,omitempty"`
	At      *time.Time        `json:"at,omitempty"`
}

func newLock(l status.Lock) Lock {
	return Lock{
		Target: l.Target, Labels: l.Labels, Datname: l.Datname, Lock: l.Lock, Key: l.Key, Verdict: Verdict(l.State),
		Holders: l.Holders, Waiters: l.Waiters, Holder: (*Holder)(l.Holder), Error: l.Error, At: l.At,
	}
}

// String says who holds the lock.
func (l Lock) String() string { return l.current().String() }

func (l Lock) current() status.Lock {
	return status.Lock{
		Target: l.Target, Labels: l.Labels, Datname: l.Datname, Lock: l.Lock, Key: l.Key, State: status.State(l.Verdict),
		Holders: l.Holders, Waiters: l.Waiters, Holder: (*status.Holder)(l.Holder), Error: l.Error, At: l.At,
	}
}

// Holder describes the session that holds a lock exclusively.
type Holder status.Holder

// String names the session.
func (h Holder) String() string { return status.Holder(h).String() }

// Removed is a lock or a target that is no longer watched.
type Removed status.Removed

// String describes the removal.
func (r Removed) String() string { return status.Removed(r).String() }

// Changes finds the locks whose state has changed. The zero value has seen no lock.
type Changes struct{ seen status.Changes }

// Of compares all locks of a target with those of the last call.
func (c *Changes) Of(target string, locks []Lock) (changed []Lock, removed []Removed) {
	other, gone := c.seen.Update(target, convert(locks, Lock.current))
	return convert(other, newLock), convert(gone, func(r status.Removed) Removed { return Removed(r) })
}

// Forget makes all locks of the target new.
func (c *Changes) Forget(target string) { c.seen.Update(target, nil) }
