package lockwatch

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// Defaults for the fields of [Config].
const (
	DefaultPollInterval = time.Second
	DefaultPollTimeout  = 5 * time.Second
	DefaultMaxDutyCycle = 0.02
)

// AllDatabases in Lock.Databases means every database of the server that accepts connections and is not a template.
// Once a database is watched, it stays watched as long as it exists.
const AllDatabases = "*"

// NoHeartbeat as Lock.CheckInterval means that the holder leads however long it is silent.
const NoHeartbeat time.Duration = -1

// Lock is an advisory lock to watch.
type Lock struct {
	// Name identifies the lock in snapshots. "background-leader", alone or before a "/", marks an election whatever its
	// Key: if it loses its leader, the Watcher looks for a new primary sooner.
	Name string
	Key  lockkey.Key
	// Databases are the names of the databases in which to watch the lock, or AllDatabases. If empty, it is the database
	// of the connection.
	Databases []string
	// ExpectedApplicationNames are patterns for the application_name of holders. A * matches any characters, and
	// everything else stands for itself. What package leader adds, a "/" and the name of the replica, need not match. A
	// holder that matches none of the patterns is Foreign. If empty, no holder is Foreign.
	ExpectedApplicationNames []string
	// CheckInterval is how often the leader sends a statement on the lock's session, or NoHeartbeat. A holder that is
	// silent for two intervals does not lead. Zero means that Config.CheckInterval applies.
	CheckInterval time.Duration
}

// Config configures a [Watcher].
type Config struct {
	// ConnConfig returns the settings of the connection. Required. It is called for each connection, so a changed password
	// takes effect with the next one. Its errors are logged and must not contain secrets. Calls never overlap. If
	// one takes longer than half of PollTimeout while a connection is open, polls and OnSnapshot go on beside it.
	//
	// The settings must come from pgx.ParseConfig. With those of a pool of pgxpool.New2, each poll fails.
	ConnConfig func() (*pgx.ConnConfig, error)
	// Locks are the locks to watch. At least one is required. Each needs a unique Name and a Key.
	Locks []Lock
	// CheckInterval is assumed for locks that have none. Replicas of package leader may have a longer one, which the
	// Watcher then measures. Other programs may be silent for five intervals, unless they hold the lock of an election.
	// Default: 5 seconds.
	CheckInterval time.Duration
	// PollInterval is the minimum time from the start of one poll to the start of the next one. Default:
	// DefaultPollInterval.
	PollInterval time.Duration
	// PollTimeout limits the duration of one poll, including the time to connect. Before some polls, the Watcher checks
	// where new connections lead, for at most half as long. Default: DefaultPollTimeout.
	PollTimeout time.Duration
	// MaxDutyCycle is the largest share of time that the server may spend on reading pg_locks, at most 1. Meanwhile,
	// other sessions wait to lock and unlock. If readings take longer, the Watcher reads less often. Default:
	// DefaultMaxDutyCycle.
	MaxDutyCycle float64
	// Resume are the open terms of an earlier Watcher. The first successful poll decides whether a term continues: the
	// same backend must still hold the lock, and the server must not have restarted. Otherwise the term has ended. A term
	// stays open if its lock has a new key now, or if the connection leads to another cluster.
	Resume []Term
	// HadLeader reports whether a holder of the lock in the database has led before, as [LockState.HadLeader] of an
	// earlier Watcher does. It is called by the poll that resumes a term there. Optional. By default, the holder of that
	// term counts as a leader, unless it is a prepared transaction or its name suggests that it is no replica.
	HadLeader func(datname, lock string) bool
	// PastLeaders are terms that have led before this Watcher, on any server. Optional. Until six hours after the End of
	// such a term, or else its LastSeen, its lock counts as having had a leader. That holds only if the first poll of a
	// primary finds its database, and if its key and its cluster have not changed. The Watcher does not change the slice.
	PastLeaders []Term
	// OnSnapshot is called with each new Snapshot, in order. Optional. The next poll waits until it returns.
	OnSnapshot func(Snapshot)
	// Logger receives one line for each change of state, for example when the target goes down. Default: slog.Default().
	Logger *slog.Logger
}

func (c Config) withDefaults() Config {
	if c.CheckInterval <= 0 {
		c.CheckInterval = 5 * time.Second
	}
	if c.PollInterval <= 0 {
		c.PollInterval = DefaultPollInterval
	}
	if c.PollTimeout <= 0 {
		c.PollTimeout = DefaultPollTimeout
	}
	if c.MaxDutyCycle <= 0 {
		c.MaxDutyCycle = DefaultMaxDutyCycle
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}

	return c
}

// validate returns an error that names every missing or invalid field.
func (c Config) validate() error {
	var problems []error
	if c.ConnConfig == nil {
		problems = append(problems, errors.New("Config.ConnConfig is nil"))
	}
	if len(c.Locks) == 0 {
		problems = append(problems, errors.New("Config.Locks is empty"))
	}
	if c.MaxDutyCycle > 1 {
		problems = append(problems, fmt.Errorf("Config.MaxDutyCycle is %v, want at most 1", c.MaxDutyCycle))
	}

	names := make(map[string]bool)
	for i, lock := range c.Locks {
		if lock.Key.IsZero() {
			problems = append(problems, fmt.Errorf("Config.Locks[%d].Key is not set", i))
		}
		if names[lock.Name] {
			problems = append(problems, fmt.Errorf("Config.Locks[%d].Name %q is not unique", i, lock.Name))
		}
		names[lock.Name] = true
	}

	return errors.Join(problems...)
}
