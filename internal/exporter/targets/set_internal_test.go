package targets

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

const patience = 30 * time.Second

func TestMain(m *testing.M) { pgtest.Main(m) }

// onLine is a slog.Handler that calls a function with each message.
type onLine func(message string)

func (onLine) Enabled(context.Context, slog.Level) bool { return true }
func (h onLine) WithAttrs([]slog.Attr) slog.Handler     { return h }
func (h onLine) WithGroup(string) slog.Handler          { return h }

func (h onLine) Handle(_ context.Context, r slog.Record) error {
	h(r.Message)
	return nil
}

// newTestSet returns a Set for a configuration file. It runs until the test ends, and calls watching before each
// watcher starts. The function change replaces the content of the file and reloads it.
func newTestSet(t *testing.T, historyPath, content string, watching func()) (s *Set, change func(content string)) {
	t.Helper()
	terms := history.Open(history.Config{Path: historyPath, Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() { _ = terms.Close() })
	file := filepath.Join(t.TempDir(), "targets.yml")
	write := func(content string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(content)
	logger := slog.New(onLine(func(message string) {
		if message == "watching" {
			watching()
		}
	}))
	cfg := Config{File: file, PollInterval: 20 * time.Millisecond, MaxDutyCycle: 1}
	s, err := Start(t.Context(), cfg, terms, logger)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s, func(content string) {
		t.Helper()
		write(content)
		if err := s.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// hold takes the leader's lock in the database until the test ends.
func hold(t *testing.T, db *pgtest.DB) *pgx.Conn {
	t.Helper()
	conn := db.Connect(t)
	if _, err := conn.Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
	return conn
}

// When a new watcher starts, Targets already returns the new configuration, and the old watcher has stopped. That is so
// even if the old one was waiting for a server that does not answer. The history has the last state of a removed
// target.
func TestReloadStopsOldWatchersBeforeNewOnesStart(t *testing.T) {
	db := pgtest.Database(t)
	hold(t, db)
	paused := pgtest.Cluster(t, pgserver.Options{})
	target := func(name, dsn, label string) string {
		return fmt.Sprintf("  - {name: %s, dsn: '%s', labels: {version: %s}}\n", name, dsn, label)
	}
	atBegin := func() {}
	stays := "targets:\n" + target("stays", db.DSN, "a")
	before := stays + target("goes", db.DSN, "a") + target("changes", paused.DSN("postgres"), "a")
	s, change := newTestSet(t, "", before, func() { atBegin() })
	old, last := s.running["changes"], s.running["goes"].watcher
	pgtest.Eventually(t, patience, "both are up", func() (bool, string) {
		return last.Snapshot().Err == nil && old.watcher.Snapshot().Err == nil, ""
	})
	begun := last.Snapshot().Locks[0].Term
	pgtest.Eventually(t, patience, "the term is seen again", func() (bool, string) {
		return last.Snapshot().Locks[0].Term.LastSeen.After(begun.LastSeen), ""
	})
	if err := paused.Pause(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := paused.Resume(); err != nil {
			t.Error(err)
		}
	}()
	calls := make(map[string]int)
	atBegin = func() {
		calls["begins"]++
		var names []string
		for _, target := range s.Targets() {
			names = append(names, target.Name)
		}
		if !slices.Equal(names, []string{"changes", "comes", "stays"}) {
			t.Errorf("a request is told of %q as a new watcher begins", names)
		}
		select {
		case <-old.done:
		default:
			t.Error("a watcher begins before the one that it replaces has ended")
		}
	}
	change(stays + target("comes", db.DSN, "a") + target("changes", paused.DSN("postgres"), "b"))
	if calls["begins"] != 2 {
		t.Errorf("%d watchers began, want 2", calls["begins"])
	}
	select {
	case <-s.running["stays"].done:
		t.Error("the watcher of a target that did not change has ended")
	default:
	}
	seen := last.Snapshot().Locks[0].Term.LastSeen
	page, err := s.history.Terms(history.Query{Target: "goes"})
	if err != nil || len(page.Terms) != 1 || !page.Terms[0].LastSeen.Equal(seen) {
		t.Errorf("%+v, %v; want the term as the removed target saw it last, at %v", page, err, seen)
	}
}

// The new watcher continues the last term that the old one saw.
func TestReloadDoesNotWaitForTheDisk(t *testing.T) {
	db := pgtest.Database(t)
	path := filepath.Join(t.TempDir(), "history")
	hanging := path + ".tmp" // opening a pipe for writing blocks until somebody reads from it
	if err := syscall.Mkfifo(hanging, 0o600); err != nil {
		t.Fatal(err)
	}
	target := "targets: [{name: one, dsn: '%s', labels: {version: %s}}]\n"
	s, change := newTestSet(t, path, fmt.Sprintf(target, db.DSN, "a"), func() {})
	t.Cleanup(func() {
		reader, err := os.OpenFile(hanging, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			t.Error(err)
		}
		_ = reader.Close()
	})
	watched := func() (term lockwatch.Term) {
		if seen := s.running["one"].watcher.Snapshot(); len(seen.Locks) == 1 && seen.Locks[0].Term != nil {
			term = *seen.Locks[0].Term
		}
		return term
	}
	for range 2 {
		conn := hold(t, db)
		pgtest.Eventually(t, patience, "the holder is seen", func() (bool, string) {
			return watched().Holder.PID == conn.PgConn().PID(), fmt.Sprint(watched())
		})
		begun := watched()
		change(fmt.Sprintf(target, db.DSN, fmt.Sprint("after ", begun.Holder.PID)))
		pgtest.Eventually(t, patience, "the term goes on", func() (bool, string) {
			return watched().Start.Equal(begun.Start), fmt.Sprint(watched())
		})
		if err := conn.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if page, err := s.history.Terms(history.Query{}); err != nil || len(page.Terms) != 2 {
		t.Errorf("%v, %v; want both terms", page, err)
	}
}

// With databases: ["*"], only the history knows that replicas elect a leader in a database in which none leads now.
func TestMissingLeaderInOneOfAllDatabasesStaysVisible(t *testing.T) {
	led, lost := pgtest.Database(t), pgtest.Database(t)
	hold(t, led)
	leader := hold(t, lost)
	file := "targets: [{name: one, dsn: '" + led.DSN + "', labels: {version: %s}, " +
		"locks: [{election: '', databases: ['*']}]}]\n"
	s, change := newTestSet(t, "", fmt.Sprintf(file, "a"), func() {})
	await := func(want status.State) {
		t.Helper()
		pgtest.Eventually(t, patience, "the lock is "+string(want), func() (bool, string) {
			target := s.Targets()[0]
			locks := target.LockStates(target.Snapshot())
			return slices.ContainsFunc(locks, func(l status.Lock) bool { return l.Datname == lost.Name && l.State == want }),
				fmt.Sprint(locks)
		})
	}
	await(status.Held)
	if err := leader.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	await(status.Unheld)
	change(fmt.Sprintf(file, "b")) // starts a new watcher, as a restart of the exporter does
	await(status.Unheld)
	loaded, err := config.Load(s.cfg.File)
	if err != nil {
		t.Fatal(err)
	}
	locks := Poll(t.Context(), s.cfg, loaded, s.history.HadLeader)
	if !slices.ContainsFunc(locks, func(l status.Lock) bool { return l.Datname == lost.Name }) {
		t.Errorf("check omits the database: %+v", locks)
	}
}

// The server is real. The simulated time stands still while the watcher waits for it.
func TestWatcherFollowsAChangedDatabaseInTheDSNFile(t *testing.T) {
	wrong, right := pgtest.Database(t), pgtest.Database(t)
	hold(t, right)
	dsnFile, file := filepath.Join(t.TempDir(), "dsn"), filepath.Join(t.TempDir(), "targets.yml")
	synctest.Test(t, func(t *testing.T) {
		write := func(path, content string) {
			if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		write(dsnFile, wrong.DSN)
		write(file, "targets: [{name: one, dsn_file: '"+dsnFile+"'}]")
		logger := slog.New(slog.DiscardHandler)
		terms := history.Open(history.Config{Logger: logger})
		defer func() { _ = terms.Close() }()
		s, err := Start(t.Context(), Config{File: file}, terms, logger)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		for _, db := range []*pgtest.DB{wrong, right} {
			write(dsnFile, db.DSN)
			synctest.Sleep(30 * time.Second)
			locks := s.Targets()[0].Snapshot().Locks
			if len(locks) != 1 || locks[0].Datname != db.Name || (locks[0].Holder() != nil) != (db == right) {
				t.Errorf("%+v, want only the lock in %s", locks, db.Name)
			}
		}
	})
}

// The alert for a database needs leader_lock_led_seconds_total above zero, which is LockState.HadLeader.
func TestLostLeaderIsStillMissedAfterARestart(t *testing.T) {
	lost, blocked := pgtest.Database(t), pgtest.Database(t)
	leader := hold(t, lost)
	psql := hold(t, &pgtest.DB{DSN: blocked.DSN + "&application_name=psql"})
	target := func(name, deployment string) string {
		return fmt.Sprintf("{name: %s, dsn: '%s', labels: {deployment: %s}, locks: [{election: '', databases: [%s, %s]}]},",
			name, lost.DSN, deployment, lost.Name, blocked.Name)
	}

	// await waits until each target sees that many holders, and returns where they have had a leader.
	await := func(s *Set, holders int) (led []string) {
		t.Helper()
		for _, target := range s.Targets() {
			pgtest.Eventually(t, patience, "the holders are known", func() (bool, string) {
				locks := target.Snapshot().Locks
				isOther := func(l lockwatch.LockState) bool { return !l.Known || l.Holders != holders }
				return len(locks) == 2 && !slices.ContainsFunc(locks, isOther), fmt.Sprint(locks)
			})
			for _, state := range target.Snapshot().Locks {
				if state.HadLeader() {
					led = append(led, target.Name+" "+state.Datname)
				}
			}
		}
		return led
	}

	path := filepath.Join(t.TempDir(), "history")
	s, _ := newTestSet(t, path, "targets: ["+target("b", "shop")+"]", func() {})
	await(s, 1)
	if err := errors.Join(leader.Close(t.Context()), psql.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
	await(s, 0)
	s.Close()
	if err := s.history.Close(); err != nil {
		t.Fatal(err)
	}

	s, _ = newTestSet(t, path, "targets: ["+target("a", "shop")+target("b", "shop")+target("c", "mail")+"]", func() {})
	if got, want := await(s, 0), []string{"a " + lost.Name, "b " + lost.Name}; !slices.Equal(got, want) {
		t.Errorf("these have had a leader: %q, want %q", got, want)
	}
}

// The alert for an old primary remembers a newer one through a reload, so the status page must too.
func TestChangedTargetRemembersItsPrimaries(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	file := "targets: [{name: one, dsn: '" + server.DSN("postgres") + "', labels: {version: %s}}]"
	s, change := newTestSet(t, "", fmt.Sprintf(file, "a"), func() {})

	var cluster int64
	pgtest.Eventually(t, patience, "the target has seen a primary", func() (bool, string) {
		cluster = s.Targets()[0].Snapshot().Server.SystemIdentifier
		seen, _ := s.Targets()[0].Primaries.Newest(cluster)
		return seen == 1, fmt.Sprint(seen)
	})

	if err := server.Stop(pgserver.Fast); err != nil {
		t.Fatal(err)
	}
	change(fmt.Sprintf(file, "b"))
	if seen, _ := s.Targets()[0].Primaries.Newest(cluster); seen != 1 {
		t.Errorf("after the reload, the newest timeline is %d", seen)
	}
}

func TestReloadMissesALostLeaderButNoneInARecreatedDatabase(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	execute := func(sql string) {
		t.Helper()
		if err := server.Exec(t.Context(), "postgres", sql); err != nil {
			t.Fatal(err)
		}
	}
	leadIn := func(name string) *pgx.Conn {
		execute("CREATE DATABASE " + name)
		return hold(t, &pgtest.DB{DSN: server.DSN(name)})
	}
	lost, _ := leadIn("lost"), leadIn("preview")

	file := "targets: [{name: one, dsn: '" + server.DSN("postgres") + "', labels: {version: %s}, " +
		"locks: [{election: '', databases: ['*']}]}]"
	s, change := newTestSet(t, "", fmt.Sprintf(file, "a"), func() {})
	await := func(want string) {
		t.Helper()
		pgtest.Eventually(t, patience, want, func() (bool, string) {
			var got string
			for _, state := range s.Targets()[0].Snapshot().Locks {
				got += fmt.Sprint(state.Datname, " ", state.Holders, " ", state.HadLeader(), ", ")
			}
			return got == want, got
		})
	}

	await("lost 1 true, postgres 0 false, preview 1 true, ")
	_ = lost.Close(t.Context())
	execute("DROP DATABASE preview WITH (FORCE)")
	await("lost 0 true, postgres 0 false, ")
	execute("CREATE DATABASE preview")

	const settled = "lost 0 true, postgres 0 false, preview 0 false, "
	await(settled)
	for _, version := range []string{"b", "c"} {
		change(fmt.Sprintf(file, version))
		await(settled)
	}
}

// A free lock in another cluster says nothing about the first one, to which the target may return.
func TestReloadKeepsThePastLeaderOfAnotherCluster(t *testing.T) {
	db := pgtest.Database(t)
	s, _ := newTestSet(t, "", "targets: [{name: one, dsn: '"+db.DSN+"'}]", func() {})
	r := s.running["one"]
	pgtest.Eventually(t, patience, "the lock is known", func() (bool, string) {
		return len(r.watcher.Snapshot().Locks) == 1, ""
	})

	lock := r.target.Locks[0]
	here := lockwatch.Term{Datname: db.Name, Lock: lock.Name, Key: lock.Key, Server: r.watcher.Snapshot().Server}
	elsewhere := here
	elsewhere.Server.SystemIdentifier++

	if kept := r.withoutRetired([]lockwatch.Term{here, elsewhere}); len(kept) != 1 || kept[0].Server != elsewhere.Server {
		t.Errorf("the past leaders are %+v", kept)
	}
}
