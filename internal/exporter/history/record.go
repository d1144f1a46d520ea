package history

import (
	"cmp"
	"time"
	"unique"

	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// record is an [Entry] in a third of its size. It has what a line of the file has, and never changes.
type record struct {
	recordID
	common                                    unique.Handle[common]
	details                                   details
	backendStart, startedAfter, lastSeen, end instant
}

// recordID is an [ID] in a third of its size.
type recordID struct {
	lock  unique.Handle[lockID]
	start instant
	pid   uint32
}

// lockID identifies a lock in a database of a target.
type lockID struct{ target, datname, name string }

// common has the details that many terms share.
type common struct {
	key              lockkey.Key
	serverStart      instant
	systemIdentifier int64
	usename          string
	foreign, visible bool
	hasLed           bool // [Entry.hasLed], so that a search need not decode the gaps
}

func (id ID) recordID() recordID {
	return recordID{unique.Make(lockID{id.Target, id.Datname, id.Lock}), newInstant(id.Start), id.PID}
}

func (id recordID) id() ID {
	lock := id.lock.Value()
	return ID{lockwatch.TermID{Start: id.start.time(), Datname: lock.datname, Lock: lock.name, PID: id.pid}, lock.target}
}

func newRecord(e *Entry) *record {
	h := &e.Holder
	return &record{
		recordID: e.ID().recordID(),
		common: unique.Make(common{
			key: e.Key, serverStart: newInstant(e.Server.Started), systemIdentifier: e.Server.SystemIdentifier,
			usename: h.Usename, foreign: h.Foreign, visible: h.Visible, hasLed: e.hasLed(),
		}),
		details: newDetails(e), backendStart: newInstant(h.BackendStart),
		startedAfter: newInstant(e.StartedAfter), lastSeen: newInstant(e.LastSeen), end: newInstant(e.End),
	}
}

// entry returns the term, with its times in UTC.
func (r *record) entry() Entry {
	lock := r.lock.Value()
	c := r.common.Value()
	e := Entry{Target: lock.target, Term: lockwatch.Term{
		Datname: lock.datname, Lock: lock.name, Key: c.key,
		StartedAfter: r.startedAfter.time(), Start: r.start.time(), LastSeen: r.lastSeen.time(), End: r.end.time(),
		Server: lockwatch.Server{SystemIdentifier: c.systemIdentifier, Started: c.serverStart.time()},
		Holder: lockwatch.Holder{
			PID: r.pid, Usename: c.usename, BackendStart: r.backendStart.time(), Foreign: c.foreign, Visible: c.visible,
		},
	}}

	new(r.details).fill(&e)
	return e
}

// byID orders terms by start. It returns 0 only for the same term.
func byID(a, b *record) int {
	if a.start != b.start {
		return a.start.compare(b.start)
	}
	return a.id().compare(b.id())
}

// outdates reports whether r is the final state of a term, or a later one than other.
func (r *record) outdates(other *record) bool {
	return !r.isOpen() || other.lastSeen.before(r.lastSeen)
}

func (r *record) isOpen() bool { return r.end == instant{} }

// until returns when the term ended, or else when it was last seen.
func (r *record) until() instant { return cmp.Or(r.end, r.lastSeen) }

// instant is a time without a zone, in 12 bytes instead of 24. Its zero value is the zero time. A single int64 would
// lose either nanoseconds or the years before 1678.
type instant struct {
	high        int32 // with low, the seconds since the zero time
	low         uint32
	nanoseconds uint32
}

// unixEpoch is the number of seconds from the zero time to 1970.
const unixEpoch = 62_135_596_800

func newInstant(t time.Time) instant {
	seconds := t.Unix() + unixEpoch
	return instant{int32(seconds >> 32), uint32(seconds), uint32(t.Nanosecond())}
}

func (i instant) seconds() int64 { return int64(i.high)<<32 | int64(i.low) }

func (i instant) time() time.Time {
	return time.Unix(i.seconds()-unixEpoch, int64(i.nanoseconds)).UTC()
}

func (i instant) compare(other instant) int {
	return cmp.Or(cmp.Compare(i.seconds(), other.seconds()), cmp.Compare(i.nanoseconds, other.nanoseconds))
}

// before avoids compare, which is too slow for a query that tests every term.
func (i instant) before(other instant) bool {
	if i.seconds() != other.seconds() {
		return i.seconds() < other.seconds()
	}
	return i.nanoseconds < other.nanoseconds
}
