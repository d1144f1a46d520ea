//go:build long

package exporter_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

const (
	// The rules and the page derive the next two times from this interval. It decides how long the test takes.
	storyCheckInterval = 750 * time.Millisecond
	survivalTime       = 12 * storyCheckInterval // a leader that lasts this long is in no crash loop
	crashWindow        = 4 * survivalTime        // a deployment that is newer than this is in none either

	storyPatience = crashWindow + time.Minute
)

// story is what happens to one deployment. One goroutine owns it.
type story struct {
	t          *testing.T
	stage      *stage
	deployment string
	targets    []string // for the exporter's file
	isUnnamed  bool     // only Prometheus gives the targets their deployment

	declare func()     // tells the stage that targets is complete
	finish  func()     // tells the stage that the story has seen enough
	check   func(look) // applies to each look
}

// watch gives the exporter a target for each connection string, and waits until all stories have done so. An empty lock
// means the default one.
func (s *story) watch(lock string, dsns ...string) {
	s.t.Helper()
	if lock != "" {
		lock = ", locks: [" + lock + "]"
	}

	// The servers of all stories are copies of one cluster, so some label must tell them apart.
	label := "deployment"
	if s.isUnnamed {
		label = "story"
	}
	for i, dsn := range dsns {
		const target = "{name: %s.%d, dsn: %q, labels: {%s: %s}%s}"
		s.targets = append(s.targets, fmt.Sprintf(target, s.deployment, i, dsn, label, s.deployment, lock))
	}

	s.declare()
	<-s.stage.ready
	if s.stage.prometheus == "" {
		s.t.Fatal("the exporter or Prometheus has not started")
	}
}

// watchLeader begins a story with one target, on which the replica "first" leads.
func (s *story) watchLeader(dsn string) (stop func()) {
	s.t.Helper()
	stop = s.startReplica(dsn, "first")
	s.watch("", dsn)
	s.awaitGreen("first")
	return stop
}

// startReplica runs an elector until stop is called, or until the story ends.
func (s *story) startReplica(dsn, name string) (stop func()) {
	s.t.Helper()
	pool := (&pgtest.DB{DSN: dsn + "&application_name=shop-api"}).Pool(s.t)
	elector, err := leader.New(leader.Config{
		Pool: pool, Name: name, CheckInterval: storyCheckInterval, Logger: slog.New(slog.DiscardHandler),
	})
	must(s.t, err)

	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() { elector.Run(ctx) })
	s.t.Cleanup(running.Wait)
	return func() { cancel(); running.Wait(); pool.Close() }
}

// beHealthy requires from now on that nothing pages, and that the cards are green while the exporter sees a leader. A
// busy machine can delay a poll or end a term, and that can fall between the metrics and the page of a single look.
func (s *story) beHealthy() {
	const tolerated = 2
	var inARow int

	s.check = func(l look) {
		inARow++
		if !l.isLed || l.isGreen() {
			inARow = 0
		}
		if len(l.alerts) > 0 || inARow > tolerated {
			s.t.Fatalf("want green cards and no critical alert for a healthy service, got %+v", l)
		}
	}
}

// stayHealthy ends a story whose replica must lead on a green card until it has survived.
func (s *story) stayHealthy(replica string) {
	s.t.Helper()
	s.awaitGreen(replica)
	s.await(fmt.Sprint("leader_lock_term_age_seconds{OURS} > ", survivalTime.Seconds()))
	s.awaitOthers()
}

// stayFaulty ends a story whose fault has begun, and must raise the alert.
func (s *story) stayFaulty(want alert) {
	s.t.Helper()
	const enough = 20
	var inARow int

	s.check = s.requireNoGreenBesideAlerts
	s.until(fmt.Sprintf("%+v keeps firing", want), func(l look) bool {
		inARow++
		if !l.fires(want) {
			inARow = 0
		}
		return inARow == enough
	})
	s.awaitOthers()
}

func (s *story) requireNoGreenBesideAlerts(l look) {
	for _, a := range l.alerts {
		cards := slices.DeleteFunc(slices.Clone(l.cards), func(c card) bool {
			return a.datname != "" && a.datname != c.datname
		})
		if len(cards) == 0 || slices.ContainsFunc(cards, card.isGreen) {
			s.t.Fatalf("%+v fires, but its card is green or missing: %+v", a, l)
		}
	}
}

// awaitOthers keeps checking until all stories have seen enough.
func (s *story) awaitOthers() {
	s.finish()
	for s.stage.unfinished.Load() > 0 {
		s.look()
	}
}

func (s *story) awaitGreen(leaders ...string) {
	s.t.Helper()
	for _, replica := range leaders {
		s.awaitLeader(replica)
	}
	s.until("the cards are green", look.isGreen)
}

func (s *story) awaitLeader(replica string) {
	s.t.Helper()
	s.await(`leader_lock_led{OURS} == 1 and on (target, datname) ` +
		`leader_lock_holder_info{application_name="shop-api/` + replica + `"}`)
}

// awaitWindow waits until the deployment is old enough that a young leader could count as a crash loop.
func (s *story) awaitWindow() {
	s.t.Helper()
	s.await(fmt.Sprintf("leader_lock_terms_total{OURS} offset %dms", crashWindow.Milliseconds()))
}

func (s *story) await(query string) {
	s.t.Helper()
	s.until(query, func(look) bool { return s.hasResult(query) })
}

// hasResult runs a query, in which OURS is the matcher for this deployment.
func (s *story) hasResult(query string) bool {
	return len(s.stage.query(s.t, strings.ReplaceAll(query, "OURS", fmt.Sprintf("deployment=%q", s.deployment)))) > 0
}

// until takes looks until the fact holds.
func (s *story) until(fact string, holds func(look) bool) {
	s.t.Helper()
	pgtest.Eventually(s.t, storyPatience, fact, func() (bool, string) {
		l := s.look()
		return holds(l), fmt.Sprintf("%+v", l)
	})
}

// look returns a new look at the deployment, after checking it.
func (s *story) look() look {
	l := s.stage.nextLooks(s.t)[s.deployment]
	s.check(l)
	return l
}

// serverPair begins as a primary and its hot standby.
type serverPair struct{ first, second *pgserver.Server }

func newServerPair(t *testing.T, databases ...string) serverPair {
	t.Helper()
	first := newServerWith(t, databases...)
	return serverPair{first, pgtest.Standby(t, first, pgserver.Options{})}
}

// failOver leaves the first server stopped.
func (p serverPair) failOver(t *testing.T) {
	t.Helper()
	must(t, p.first.Stop(pgserver.Fast))
	must(t, p.second.Promote(t.Context()))
}

func newServerWith(t *testing.T, databases ...string) *pgserver.Server {
	t.Helper()
	server := pgtest.Cluster(t, pgserver.Options{})
	for _, name := range databases {
		must(t, server.Exec(t.Context(), "postgres", "CREATE DATABASE "+name))
	}
	return server
}

func restartAsStandby(t *testing.T, stopped *pgserver.Server) {
	t.Helper()
	must(t, stopped.Demote())
	must(t, stopped.Start(t.Context()))
}

func addressOf(server *pgserver.Server) string { return fmt.Sprint("127.0.0.1:", server.Port()) }
