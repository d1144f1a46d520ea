package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Elections are the locks of a target, as the flag --election sees them. The name of a lock counts without the prefix
// that those of named elections have.
type Elections []lockwatch.Lock

const namedPrefix = DefaultLock + "/"

// HasName reports whether the user has configured an election by its name.
func (e Elections) HasName() bool {
	return slices.ContainsFunc(e, func(l lockwatch.Lock) bool { return strings.HasPrefix(l.Name, namedPrefix) })
}

// Has reports whether one of the locks has the key.
func (e Elections) Has(key string) bool {
	return slices.ContainsFunc(e, func(l lockwatch.Lock) bool { return l.Key.String() == key })
}

// Name returns the name for a key, or nothing if it has none. The default election needs no configuration.
func (e Elections) Name(key string) string {
	for _, lock := range slices.Concat(e, Elections{defaultLock()}) {
		if name := strings.TrimPrefix(lock.Name, namedPrefix); lock.Key.String() == key && e.Resolve(name) == key {
			return name
		}
	}
	return ""
}

// Resolve returns the key for the name of a lock. It returns any other text as it is.
func (e Elections) Resolve(name string) string {
	for _, lock := range slices.Concat(e, Elections{defaultLock()}) {
		if lock.Name == name || lock.Name == namedPrefix+name {
			return lock.Key.String()
		}
	}
	return name
}

// Only returns the configuration with just the lock of one election, which has this name or key. A file must have that
// lock. Without a file, it replaces the lock that the environment selects.
func (c Config) Only(election string, isFile bool) (Config, error) {
	wanted, errName := lockOf(strings.TrimPrefix(election, namedPrefix))
	if key, err := lockkey.Parse(election); err == nil {
		wanted = lockwatch.Lock{Name: DefaultLock, Key: key}
		errName = nil
	} else if election == DefaultLock {
		wanted = defaultLock()
	}

	var kept []Target
	var names []string
	for _, t := range c.Targets {
		key := Elections(t.Locks).Resolve(election)
		all := t.Locks
		if key == election {
			key = wanted.Key.String()
		}

		t.Locks = slices.DeleteFunc(slices.Clone(all), func(l lockwatch.Lock) bool { return l.Key.String() != key })
		if len(t.Locks) == 0 && !isFile && errName == nil {
			wanted.CheckInterval = all[0].CheckInterval
			t.Locks = []lockwatch.Lock{wanted}
		}

		if len(t.Locks) > 0 {
			kept = append(kept, t)
		}
		for _, lock := range all {
			names = append(names, strings.TrimPrefix(lock.Name, namedPrefix))
		}
	}

	c.Targets = kept
	if len(kept) > 0 {
		return c, nil
	}

	if isFile {
		slices.Sort(names)
		errName = errors.New(c.Origin + " has only " + strings.Join(slices.Compact(names), ", "))
	}
	return c, fmt.Errorf("--election=%s: %w", election, errName)
}
