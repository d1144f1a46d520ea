package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/input"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// DefaultCheckInterval is that of package leader.
const DefaultCheckInterval = 5 * time.Second

// LongestCheckInterval returns the longest check interval of the locks with this name, in any election. Rules for a
// shorter one would take a healthy handover for a gap. An empty name means DefaultLock. If path is empty, it reads the
// environment.
func LongestCheckInterval(path, name string) (longest time.Duration, err error) {
	if path == "" {
		longest, err = checkIntervalFromEnvironment()
		return cmp.Or(max(0, longest), DefaultCheckInterval), err
	}

	c, err := Load(path)
	fallback := cmp.Or(c.CheckInterval, DefaultCheckInterval)
	for _, target := range c.Targets {
		for _, lock := range target.Locks {
			if label, _, _ := strings.Cut(lock.Name, "/"); label == cmp.Or(name, DefaultLock) {
				longest = max(longest, cmp.Or(max(0, lock.CheckInterval), fallback))
			}
		}
	}

	return cmp.Or(longest, fallback), err
}

// LockNames returns the values of the label lock in the file, sorted. Without a path, it returns none.
func LockNames(path string) (names []string, err error) {
	if path == "" {
		return nil, nil
	}

	c, err := Load(path)
	for _, target := range c.Targets {
		for _, lock := range target.Locks {
			label, _, _ := strings.Cut(lock.Name, "/")
			names = append(names, label)
		}
	}

	slices.Sort(names)
	return slices.Compact(names), err
}

// OwnNames returns those values of the label lock that the shipped rules ignore, sorted.
func OwnNames(locks []lockwatch.Lock) (names []string) {
	for _, lock := range locks {
		if label, _, _ := strings.Cut(lock.Name, "/"); label != DefaultLock {
			names = append(names, label)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// checkIntervalFromEnvironment returns 0 if the variable is not set.
func checkIntervalFromEnvironment() (time.Duration, error) {
	text := input.Variable(intervalVariable)
	if text == "" {
		return 0, nil
	}
	interval, err := parseCheckInterval(text)
	if err != nil {
		return 0, fmt.Errorf("%s: %q: %w", intervalVariable, text, err)
	}
	return interval, nil
}

// parseCheckInterval reads the check interval of a lock.
func parseCheckInterval(text string) (time.Duration, error) {
	text = strings.TrimSpace(text)
	if strings.EqualFold(text, "none") {
		return lockwatch.NoHeartbeat, nil
	}
	interval, err := time.ParseDuration(text)
	if err != nil || interval < time.Millisecond {
		return 0, errors.New("want a duration of 1ms or more, such as 5s, or none if the leader sends no heartbeat")
	}
	return interval, nil
}
