// Package config reads the exporter's configuration for programs that were written against the first release.
//
// Deprecated: Fill in a [lockwatch.Config] yourself. To validate a file, run leader-exporter --config.check.
package config

import (
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// The names that apply without a file.
const (
	DefaultTarget = config.DefaultTarget
	DefaultLock   = config.DefaultLock
)

// Config is the exporter's configuration. Durations that it does not set are zero.
type Config struct {
	CheckInterval time.Duration
	PollInterval  time.Duration
	PollTimeout   time.Duration
	Targets       []Target
}

// Target is a PostgreSQL server, and the locks to watch on it.
type Target struct {
	Name   string
	Labels map[string]string
	Source Source
	Locks  []lockwatch.Lock
}

// Source says where a connection string comes from.
type Source struct {
	Origin       string // name of the variable or key, for errors
	DSN          string
	DSNFile      File
	PasswordFile File
}

// File is a file that a variable or key names. The zero File means that there is none.
type File struct {
	Origin string // name of the variable or key, for errors
	Path   string
}

// Load reads the file, or the environment if path is empty. It refuses password_command, which a Source cannot hold.
func Load(path string) (Config, error) {
	loaded, err := config.Load(path)
	c := Config{CheckInterval: loaded.CheckInterval, PollInterval: loaded.PollInterval, PollTimeout: loaded.PollTimeout}
	for _, t := range loaded.Targets {
		if command := t.Source.PasswordCommand; command.Args != nil && path != "" && err == nil {
			err = fmt.Errorf("%s: this package runs no commands: set password_file", command.Origin)
		}
		c.Targets = append(c.Targets, Target{t.Name, t.Labels, newSource(t.Source), t.Locks})
	}
	return c, err
}

// FromEnvironment returns the source that the environment selects, or an error if it cannot be read.
func FromEnvironment() (Source, error) {
	s, err := config.FromEnvironment()
	return newSource(s), err
}

func newSource(s config.Source) Source {
	return Source{s.Origin, s.DSN, File(s.DSNFile), File(s.PasswordFile)}
}

// ConnConfig reads the connection string and the password as the exporter does. Its errors contain neither.
func (s Source) ConnConfig() (*pgx.ConnConfig, error) {
	return config.Source{
		Origin: s.Origin, DSN: s.DSN, DSNFile: config.File(s.DSNFile), PasswordFile: config.File(s.PasswordFile),
	}.ConnConfig()
}

// WithoutValues replaces a YAML error by its line and its kind. It returns other errors unchanged.
func WithoutValues(err error) error { return config.RedactYAMLError(err) }
