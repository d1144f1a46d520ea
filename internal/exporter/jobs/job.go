package jobs

import (
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// List has the jobs of a target, and the reasons why others are unknown. Do not change its content.
type List struct {
	Target   string
	Jobs     []Job     // problems first
	Now      time.Time // by the server's clock
	Problems []Problem
	Schemas  []Schema // whose jobs were read
}

// Schema is a place with tables of jobs.
type Schema struct {
	Datname, Name string
	HasAttempts   bool
}

// Job describes a scheduled job. Times come from the server's clock. It has no field for the text of an error, which
// can contain the data of customers.
type Job struct {
	Target   string         `json:"target"`
	Datname  string         `json:"datname"`
	Schema   string         `json:"schema"`
	Lock     string         `json:"lock"` // empty if no lock of the target has the key
	Key      string         `json:"key"`
	Name     string         `json:"name"`
	Spec     string         `json:"spec"`
	Zone     string         `json:"zone"`
	State    jobtable.State `json:"state"`
	Running  bool           `json:"running"`
	Failures int            `json:"failures"` // since the last success
	NextDue  time.Time      `json:"next_due"`

	LastSuccess        *time.Time `json:"last_success,omitempty"`
	PausedUntil        *time.Time `json:"paused_until,omitempty"`
	LastErrorAt        *time.Time `json:"last_error_at,omitempty"`
	LastAttemptAt      *time.Time `json:"last_attempt_at,omitempty"`
	LastAttemptSeconds float64    `json:"last_attempt_seconds,omitempty"`
	Replica            string     `json:"replica,omitempty"` // of the last attempt

	Shown      jobtable.State `json:"-"` // the State for people
	IsCutShort bool           `json:"-"` // its last attempt has ended with its leader
	ReadAt     time.Time      `json:"-"`

	watchedAs string // the lock under which the target watches the job's election in this database, if it does
}

// Problem says why some jobs of a target are unknown, or only partly known.
type Problem struct {
	Target  string `json:"target"`
	Datname string `json:"datname"` // empty if it is unknown
	Schema  string `json:"schema"`  // empty if it concerns the whole database
	Error   string `json:"error"`
	Grant   string `json:"grant,omitempty"` // the SQL that shows the jobs
	Kind    Kind   `json:"-"`
	// HasTable is true if the last look at the catalog has found tables of jobs in the database.
	HasTable bool `json:"-"`
	// HasSeenJobs is true if this target has read a job in the database. A restart of the exporter forgets that.
	HasSeenJobs bool `json:"-"`
	// IsBlind is true if the exporter has never been able to look at that catalog.
	IsBlind bool `json:"-"`
	// ThenGrant is the SQL that must follow Grant if the database turns out to have jobs in the schema public.
	ThenGrant string `json:"-"`
}

// Kind says how much a [Problem] hides.
type Kind int

// The kinds.
const (
	Unread   Kind = iota // the jobs could not be read
	Vague                // the exporter could not look yet, and nothing suggests that there are jobs
	Partial              // the jobs are listed, but something about them is missing
	Excluded             // the key jobs tells the exporter not to look
)

func newJob(cfg Config, in Schema, j jobtable.Job, watched []lockwatch.LockState) Job {
	job := Job{
		Target: cfg.Target, Datname: in.Datname, Schema: in.Name, Lock: lockName(cfg.Locks, in.Datname, j.Election),
		Key: j.Election, Name: j.Name, Spec: j.Spec, Zone: j.Zone, State: j.State, Running: j.IsRunning,
		Failures: j.Failures, NextDue: j.NextDue, LastSuccess: optional(j.LastSuccess),
		PausedUntil: optional(j.PausedUntil), LastErrorAt: optional(j.ErrorAt), LastAttemptAt: optional(j.Began),
		LastAttemptSeconds: j.Took.Seconds(), Replica: j.Replica, Shown: j.Shown(), IsCutShort: j.IsCutShort,
	}

	for _, lock := range cfg.Locks {
		isHere := func(l lockwatch.LockState) bool { return l.Lock == lock.Name && l.Datname == in.Datname }
		if job.watchedAs == "" && lock.Key.String() == j.Election && slices.ContainsFunc(watched, isHere) {
			job.watchedAs = lock.Name
		}
	}

	return job
}

// Sort puts problems first, and otherwise keeps the order.
func Sort(jobs []Job) {
	slices.SortStableFunc(jobs, func(a, b Job) int { return b.State.Urgency() - a.State.Urgency() })
}

// lockName returns the name of the lock with the key. Of several, it prefers one that lists the database.
func lockName(locks []lockwatch.Lock, datname, key string) (name string) {
	for _, lock := range locks {
		switch {
		case lock.Key.String() != key:
		case slices.Contains(lock.Databases, datname):
			return lock.Name
		case name == "" || len(lock.Databases) == 0:
			name = lock.Name
		}
	}
	return name
}

// HasLock reports whether the target has a lock with this name.
func (r *Reader) HasLock(name string) bool {
	return slices.ContainsFunc(r.cfg.Locks, func(l lockwatch.Lock) bool { return l.Name == name })
}

// optional returns nil for the zero time.
func optional(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}
