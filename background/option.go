package background

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

// Option changes one piece of work. An option that the work does not take is a mistake, which [Runner.Run] returns.
type Option struct {
	kind string
	set  func(*settings) error
}

type settings struct {
	name       string
	timeout    time.Duration
	zone       *time.Location
	level      pgx.TxIsoLevel
	probe      string // its name; empty if there is none
	boots      bool
	staysReady bool
}

// Timeout ends the context of each pass or run after this time. By default there is no limit. Set it if healthy work
// takes more than 15 minutes, so that no alert calls it stalled.
func Timeout(limit time.Duration) Option {
	return Option{"Timeout", func(s *settings) error {
		if s.timeout = max(limit, 0); limit != 0 && limit < time.Millisecond {
			return fmt.Errorf("the Timeout of %v is too short: it needs a unit, as in 5 * time.Second", limit)
		}
		return nil
	}}
}

// In sets the time zone of a job's spec. The default is UTC.
func In(zone *time.Location) Option {
	return Option{"In", func(s *settings) error {
		if s.zone = zone; zone == nil {
			return errors.New("the time zone is nil: did time.LoadLocation fail?")
		}
		return nil
	}}
}

// Isolation sets the isolation level of the transaction of [Runner.CronTx]. The default is that of the connection.
func Isolation(level pgx.TxIsoLevel) Option {
	return Option{"Isolation", func(s *settings) error { s.level = level; return nil }}
}

// Probe makes the leader unready while the last pass of this work has failed. A boot pass that has failed makes any
// replica unready until the next period. The probe has the name of the work.
func Probe() Option { return NamedProbe("") }

// NamedProbe is [Probe] with another name.
func NamedProbe(name string) Option {
	return Option{"Probe", func(s *settings) error { s.probe = cmp.Or(name, s.name); return nil }}
}

// Boot also runs a pass when a replica starts, even if it does not lead. The replica is not ready before that pass has
// ended. It has no term, so leader.BeginFunc only returns leader.ErrNoTerm in it. That is no failure of the pass.
func Boot() Option { return Option{"Boot", func(s *settings) error { s.boots = true; return nil }} }

// StayReady keeps the replica ready while this work of [Runner.WhileLeader] or [Runner.Everywhere] keeps failing. Set
// it if your requests do not need the work. The alerts still report the failures.
func StayReady() Option {
	return Option{"StayReady", func(s *settings) error { s.staysReady = true; return nil }}
}

func apply(name string, options []Option, allowed []string) (s settings, err error) {
	s.name = name
	for _, option := range options {
		switch {
		case option.set == nil:
		case slices.Contains(allowed, option.kind):
			err = errors.Join(err, option.set(&s))
		default:
			err = errors.Join(err, fmt.Errorf("this kind of work does not take the option %s", option.kind))
		}
	}
	return s, err
}
