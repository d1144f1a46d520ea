// Package stack runs the demo: PostgreSQL, replicas that elect a leader, leader-exporter, Prometheus and Alertmanager.
// It restarts what somebody kills, and checks that the election and the background loops work. Its tour injects faults
// to show the pages.
//
// The alert scenarios in dev/e2e/scenarios put many deployments under one Monitor.
package stack

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/demo/grafanaapi"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

// Config configures the demo.
type Config struct {
	Replicas      int
	CheckInterval time.Duration // of the replicas
	LoopInterval  time.Duration // between two passes of a loop
	KillEvery     time.Duration // between two kills of the leader; 0 means never
	Duration      time.Duration // of Run; 0 means until its context ends
	PortBase      int           // first port of the servers; 0 means that all ports are chosen at random
	Tour          bool          // take the tour first; it needs two replicas, and KillEvery and Duration start after it

	Grafana *grafanaapi.Client // shows the dashboards while the demo runs; can be nil

	Demo, Exporter, Prometheus, Alertmanager string // program paths; Demo is plexsphere-demo

	ScrapeInterval   time.Duration // also the evaluation interval; 0 means a second
	EpisodeThreshold time.Duration // of the rules; 0 means their default
}

// stack is the running demo. It belongs to the goroutine of Run.
type stack struct {
	cfg      Config
	say      func(format string, args ...any)
	closers  []func() error
	database *pgserver.Server
	pool     *pgxpool.Pool // for the demo's own statements
	*Deployment
	monitor *Monitor

	checker       checker
	stopped       map[string]time.Time // programs that have stopped, and since when
	kills         int
	printedAlerts int     // number of alert updates that were printed
	touring       bool    // until the tour is over; it prints changes and alerts in its own way
	missed        []error // one for each step of the tour that has failed
}

// start starts all processes. Close the stack even if there is an error.
func (s *stack) start(ctx context.Context) error {
	folder, err := s.openFolder()
	if err != nil {
		return err
	}
	if err := s.startDatabase(ctx, folder); err != nil {
		return err
	}
	s.say("starting %d replicas, leader-exporter, Alertmanager and Prometheus", s.cfg.Replicas)
	if s.Deployment, err = NewDeployment(folder, "demo", s.database.DSN("plexsphere"), s.cfg); err != nil {
		return err
	}
	s.atEnd(func() error { return s.Stop() })
	if err := s.StartAll(ctx); err != nil {
		return err
	}
	s.monitor, err = StartMonitor(folder, s.cfg, s.Deployment)
	s.atEnd(s.monitor.Close)
	return err
}

// openFolder creates the folder of the demo, and deletes those of demos that were killed.
func (s *stack) openFolder() (string, error) {
	abandoned, err := deleteAbandoned()
	for _, folder := range abandoned {
		s.say("deleted %s, which a killed demo left", folder)
	}
	if err != nil {
		s.say("cannot delete the files of a killed demo: %v", err)
	}
	folder, owner, err := newFolder()
	if err != nil {
		return "", errors.Join(err, os.RemoveAll(folder))
	}
	s.atEnd(func() error { return errors.Join(os.RemoveAll(folder), owner.Close()) })
	// PostgreSQL and all other programs put their temporary files there too.
	return folder, os.Setenv("TMPDIR", folder)
}

// startDatabase starts PostgreSQL.
func (s *stack) startDatabase(ctx context.Context, folder string) error {
	s.say("starting PostgreSQL")
	template, err := pgserver.NewTemplate(ctx)
	if err != nil {
		return err
	}
	port, err := s.cfg.port(postgresPort)
	if err != nil {
		return err
	}
	s.database, err = pgserver.Start(ctx, template, pgserver.Options{
		Port: port, Settings: map[string]string{"synchronous_commit": "on"}, // so that kill -9 loses no transaction
	})
	if err != nil {
		return err
	}
	s.atEnd(s.database.Close)
	for _, name := range []string{"plexsphere", "tutorial"} {
		if err := s.database.Exec(ctx, "postgres", "CREATE DATABASE "+name); err != nil {
			return err
		}
	}
	if s.pool, err = pgxpool.New(ctx, s.database.DSN("plexsphere")); err != nil {
		return err
	}
	s.atEnd(func() error { s.pool.Close(); return nil })
	return os.Symlink(s.database.LogPath(), filepath.Join(folder, "postgresql.log"))
}

// atEnd registers a function that close calls. The last one is called first.
func (s *stack) atEnd(closer func() error) { s.closers = append([]func() error{closer}, s.closers...) }

// close stops all processes and deletes all files.
func (s *stack) close() error {
	var problems []error
	for _, closer := range s.closers {
		problems = append(problems, closer())
	}
	return errors.Join(problems...)
}
