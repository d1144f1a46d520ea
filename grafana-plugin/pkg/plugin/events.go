package plugin

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/data"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

// Events about the connection to the exporter.
const (
	connected    = "connected"
	disconnected = "disconnected"
)

// eventRow is one change.
type eventRow struct {
	at                                 time.Time
	event, target, datname, lock, text string
}

func eventsFrame(rows []eventRow) *data.Frame {
	return table("events",
		column("time", rows, func(r eventRow) time.Time { return r.at.UTC() }),
		column("event", rows, func(r eventRow) string { return r.event }),
		column("target", rows, func(r eventRow) string { return r.target }),
		column("datname", rows, func(r eventRow) string { return r.datname }),
		column("lock", rows, func(r eventRow) string { return r.lock }),
		column("text", rows, func(r eventRow) string { return r.text }),
	)
}

// lockChanges returns a row for each lock that has changed, and for each that is no longer watched.
func lockChanges(before, now []exporter.Lock, at time.Time) (rows []eventRow) {
	old := make(map[lockID]exporter.Lock, len(before))
	for _, lock := range before {
		old[idOf(lock)] = lock
	}
	for _, lock := range now {
		if was, ok := old[idOf(lock)]; !ok || !same(was, lock) {
			rows = append(rows, eventRow{at, "lock", lock.Target, lock.Datname, lock.Lock, stateOf(lock)})
		}
		delete(old, idOf(lock))
	}
	for _, lock := range before {
		// While a target is down, the exporter reports each of its locks only once, without a database.
		stillWatched := func(l exporter.Lock) bool {
			return l.Target == lock.Target && l.Lock == lock.Lock && (l.Datname == "" || lock.Datname == "")
		}
		if _, missing := old[idOf(lock)]; missing && !slices.ContainsFunc(now, stillWatched) {
			rows = append(rows, eventRow{at, "removed", lock.Target, lock.Datname, lock.Lock, "no longer watched"})
		}
	}
	return rows
}

func idOf(lock exporter.Lock) lockID { return lockID{lock.Target, lock.Datname, lock.Lock} }

// same reports whether a lock is in the same term, and an event would describe it in the same words.
func same(a, b exporter.Lock) bool {
	if reflect.DeepEqual(a.At, b.At) {
		a.Error = b.Error // without a new poll, the error changes only in the age of the last one
	}
	return stateOf(a) == stateOf(b) && (a.Holder == nil || b.Holder == nil ||
		reflect.DeepEqual(a.Holder.TermStart, b.Holder.TermStart))
}

// stateOf returns a description of the lock's state.
func stateOf(lock exporter.Lock) string {
	text := lock.Verdict
	if lock.Holder != nil {
		text += " by " + describeHolder(currentName(*lock.Holder), lock.Holder.PID)
	}
	if lock.HeldWithoutLeader() {
		text += ", which does not lead"
	}
	if lock.Doubt != "" {
		text += " (" + lock.Doubt + ")"
	}
	if isUnverified(lock) {
		text += " (unverified without " + lock.Unverified + ")"
	}
	if lock.Error != "" {
		text += ": " + lock.Error
	}
	return text
}

// termChanges returns a row for each term that has started or ended since the last call. The first call returns none.
func (s *stream) termChanges(terms []exporter.Term) (rows []eventRow) {
	before := s.terms
	s.terms = make(map[string]exporter.Term, len(terms))
	for _, term := range terms {
		s.terms[nameOf(term)] = term
		if before == nil {
			continue
		}
		was, known := before[nameOf(term)]
		text := describeHolder(replicaName(term.ApplicationName), term.PID)
		row := eventRow{term.Start, "term", term.Target, term.Datname, term.Lock, text + " got the lock"}
		if !known {
			rows = append(rows, row)
		}
		if term.End != nil && was.End == nil {
			row.at, row.text = *term.End, text+" no longer holds the lock"
			rows = append(rows, row)
		}
	}
	return rows
}

// describeHolder returns the name and PID of a holder.
func describeHolder(name string, pid int64) string {
	if name == "" {
		return backendName(pid)
	}
	return fmt.Sprintf("%s (%s)", name, backendName(pid))
}
