package stack

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
)

// program is a part of the demo that heal restarts.
type program struct {
	name    string
	group   *processes // nil for PostgreSQL
	address string
	without string // what happens while it is stopped
	start   func() error
}

const postgres = "PostgreSQL"

// programs returns all programs, in the order in which they are shown and restarted.
func (s *stack) programs(ctx context.Context) []program {
	all := []program{
		{
			"leader-exporter", s.processes, "http://" + s.exporter + "/", "The election goes on, but nothing shows it.",
			s.StartExporter,
		},
		{
			"Prometheus", s.monitor.processes, "http://" + s.monitor.Prometheus + leadersGraph,
			"No alert fires until it is back.", func() error { return s.monitor.StartPrometheus(s.cfg, s.Deployment) },
		},
		{
			"Alertmanager", s.monitor.processes, "http://" + s.monitor.alertmanager + "/",
			"Nobody hears of alerts until it is back.", func() error { return s.monitor.startAlertmanager(s.cfg) },
		},
		{
			postgres, nil, s.DSN, "All replicas lose their connections, and nobody leads until it is back.",
			func() error { return s.database.Start(ctx) },
		},
	}
	for _, r := range s.Replicas {
		without := "It did not lead."
		switch {
		case len(s.Replicas) == 1:
			without = "Nobody leads until it is back."
		case r.Name == s.checker.holder:
			without = "It led, so another replica takes over."
		}
		all = append(all, program{
			r.Name, s.processes, "http://" + r.Address + "/metrics", without, func() error { return s.StartReplica(r) },
		})
	}
	return all
}

// processOf returns the process of the program, which changes with each start.
func (s *stack) processOf(p program) *child.Child {
	if p.group == nil {
		return s.database.Process()
	}
	return p.group.Running[strings.ToLower(p.name)]
}

// heal reports each program that has stopped, and restarts it after more than a check interval. It returns an error if
// a program failed by itself, or does not start again.
func (s *stack) heal(ctx context.Context, seen Observation) error {
	// After kill without -9, PostgreSQL would wait until its clients leave, and refuse new ones.
	if strings.Contains(s.database.Log(), "received smart shutdown request") {
		if err := s.database.Process().Signal(syscall.SIGINT); err != nil {
			return err
		}
	}
	for _, p := range s.programs(ctx) {
		select {
		case <-s.processOf(p).Done():
		default:
			continue
		}
		since, reported := s.stopped[p.name]
		if !reported {
			if err := s.reportStop(p); err != nil {
				return err
			}
			continue
		}
		if !s.mayRestart(p, since, seen) {
			continue
		}
		if err := p.start(); err != nil {
			if time.Since(since) > startTimeout {
				return fmt.Errorf("restart %s: %w", p.name, err)
			}
			continue // the processes of a killed PostgreSQL need a moment to end
		}
		delete(s.stopped, p.name)
		s.say("%s is back (process %d)", p.name, s.processOf(p).PID())
	}
	return nil
}

// reportStop prints that a program was killed or stopped. It returns an error if the program failed by itself.
func (s *stack) reportStop(p program) error {
	how := "was killed"
	err := s.processOf(p).Err()
	if err == nil {
		how = "was stopped"
	}
	_, noDatabase := s.stopped[postgres]
	var exit *exec.ExitError
	if errors.As(err, &exit) && exit.Exited() && p.name != postgres && !noDatabase {
		return fmt.Errorf("%s exited unexpectedly: %w\n%s", p.name, err, s.LogTail(strings.ToLower(p.name)))
	}
	if err != nil && strings.HasPrefix(p.name, replicaPrefix) {
		s.kills++
	}
	s.stopped[p.name] = time.Now()
	s.say("%s (process %d) %s. %s", p.name, s.processOf(p).PID(), how, p.without)
	return nil
}

// mayRestart reports whether it is time to restart the program. A replica waits until another one leads: otherwise, it
// would often get the lock again, and nobody would see a handover.
func (s *stack) mayRestart(p program, since time.Time, seen Observation) bool {
	down := time.Since(since)
	isReplica := strings.HasPrefix(p.name, replicaPrefix)
	if isReplica && !seen.Agrees() && len(s.Replicas) > 1 && down < 5*s.cfg.CheckInterval {
		return false
	}
	return down > 2*s.cfg.CheckInterval
}
