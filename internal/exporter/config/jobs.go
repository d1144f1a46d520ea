package config

import (
	"slices"

	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Jobs says where the tables of scheduled jobs are.
type Jobs struct {
	Off      bool   // the exporter does not look for them
	Database string // see [Target.JobsDatabase]
	Schema   string // empty for each one that has the tables
}

// jobs reads the key jobs of a target.
func (d *decoder) jobs(n *yaml.Node, at string) (j Jobs) {
	if n.Kind == yaml.ScalarNode && !isNull(n) {
		j.Off = d.setting(n, at) == "none"
		if !j.Off {
			d.problem(n, "%s: want none, or a mapping such as {database: app, schema: billing}", at)
		}
		return j
	}

	d.mapping(n, at, map[string]func(*yaml.Node, string){
		"database": func(n *yaml.Node, at string) { j.Database = d.required(n, at) },
		"schema":   func(n *yaml.Node, at string) { j.Schema = d.required(n, at) },
	})
	return j
}

// JobsDatabase returns the first database in which to look for jobs: the one that the key jobs names, or else the only
// one in which the locks are watched. Empty means the database of the connection string.
func (t Target) JobsDatabase() string {
	if t.Jobs.Database != "" {
		return t.Jobs.Database
	}

	var named []string
	for _, lock := range t.Locks {
		if len(lock.Databases) == 0 {
			return ""
		}
		named = append(named, lock.Databases...)
	}

	named = slices.Compact(named)
	if len(named) != 1 || named[0] == lockwatch.AllDatabases {
		return ""
	}
	return named[0]
}
