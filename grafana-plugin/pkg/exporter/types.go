package exporter

import "time"

// States of a lock.
const (
	Held     = "held"     // one session holds the lock exclusively
	Unheld   = "unheld"   // no session holds the lock
	Multiple = "multiple" // several sessions hold the lock in shared mode
	Unknown  = "unknown"  // see Lock.Error
)

// Doubts that need special handling. See [Lock.Leads].
const (
	Unexpected = "unexpected" // the holder leads, but its application_name is not an expected one
	Silent     = "silent"     // the holder has stopped sending statements
)

// Locks is the response of /api/v1/locks.
type Locks struct {
	Locks   []Lock   `json:"locks"`
	Targets []Target `json:"targets"`
}

// Lock is the current state of one lock in one database of a target.
type Lock struct {
	Target  string            `json:"target"`
	Labels  map[string]string `json:"labels"`  // labels of the target in the exporter's configuration
	Datname string            `json:"datname"` // empty while the state of the lock is unknown
	Lock    string            `json:"lock"`
	Key     string            `json:"key"`
	Verdict string            `json:"verdict"`
	Doubt   string            `json:"doubt"`   // why the holder may not lead
	Holders *int64            `json:"holders"` // like Waiters, nil if the verdict is Unknown
	Waiters *int64            `json:"waiters"`
	Holder  *Holder           `json:"holder"`
	Error   string            `json:"error"`
	At      *time.Time        `json:"at"` // end of the last poll, by the exporter's clock

	// Unverified names the grant or setting that the exporter lacks to verify a holder that counts as a leader.
	Unverified string `json:"unverified"`
	// LeaderlessSince is since when each poll has seen that nobody leads, by the exporter's clock.
	LeaderlessSince *time.Time `json:"leaderless_since"`
	// LastDatnames has the databases of the lock while Datname is empty, as far as the exporter knows them.
	LastDatnames []string `json:"last_datnames"`
}

// Leads reports whether the lock has a holder that leads, according to the exporter. Every doubt except [Unexpected]
// means that nobody leads, including those that a newer exporter adds.
func (l Lock) Leads() bool { return l.Verdict == Held && (l.Doubt == "" || l.Doubt == Unexpected) }

// HeldWithoutLeader reports whether the lock has a holder that does not lead.
func (l Lock) HeldWithoutLeader() bool { return l.Verdict == Held && !l.Leads() }

// Holder is the session that holds the lock exclusively. Fields that the exporter cannot see are nil.
type Holder struct {
	PID                 int64      `json:"pid"`
	Visible             bool       `json:"visible"` // whether the exporter's role can see more than the PID
	ApplicationName     *string    `json:"application_name"`
	Usename             *string    `json:"usename"`
	ClientAddr          *string    `json:"client_addr"` // empty for a unix socket
	BackendStart        *time.Time `json:"backend_start"`
	TermStart           *time.Time `json:"term_start"`
	HeartbeatAgeSeconds *float64   `json:"heartbeat_age_seconds"`
	Foreign             bool       `json:"foreign"` // its application_name is not an expected one
}

// Target is the state of a database server.
type Target struct {
	Target              string     `json:"target"`
	Up                  bool       `json:"up"`
	Error               string     `json:"error"`
	LastSuccess         *time.Time `json:"last_success"`
	PollIntervalSeconds float64    `json:"poll_interval_seconds"`
}

// Term is the time for which one backend held a lock. It started between StartedAfter and Start, and ended between
// LastSeen and End, by the clock of the database server.
type Term struct {
	Target          string     `json:"target"`
	Datname         string     `json:"datname"`
	Lock            string     `json:"lock"`
	PID             int64      `json:"pid"`
	ApplicationName string     `json:"application_name"`
	Usename         string     `json:"usename"`
	ClientAddr      string     `json:"client_addr"`
	BackendStart    *time.Time `json:"backend_start"`
	StartedAfter    *time.Time `json:"started_after"` // nil if there was no earlier poll
	Start           time.Time  `json:"start"`
	LastSeen        time.Time  `json:"last_seen"`
	End             *time.Time `json:"end"`     // nil if no poll has seen the end
	Ongoing         bool       `json:"ongoing"` // false without End means that the end is unknown
	Foreign         bool       `json:"foreign"` // its application_name was not an expected one
	// Gaps are the periods in which the holder did not lead, and those up to the next term, oldest first. Nil if the
	// history has no record of them, as for a term from a file in format 1.
	Gaps *[]Gap `json:"gaps"`
}

// Gap is a period in which nobody is known to have led, by the clock of the database server.
type Gap struct {
	Start time.Time `json:"start"`
	End   time.Time `json:"end"`
	Cause string    `json:"cause"` // free, handover, unverified, unknown, or a doubt about the holder
}

// Filter selects locks by name. An empty list matches every name.
type Filter struct {
	Targets   []string `json:"targets,omitempty"`
	Databases []string `json:"databases,omitempty"`
	Locks     []string `json:"locks,omitempty"`
}
