package lockwatch_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

const (
	pollInterval = 20 * time.Millisecond
	patience     = 30 * time.Second
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// leaderLock returns a Config for the leader's lock. Without databases, it is the database of the connection string.
func leaderLock(dsn string, databases ...string) lockwatch.Config {
	return lockwatch.Config{
		ConnConfig:   func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(dsn) },
		Locks:        []lockwatch.Lock{{Name: "leader", Key: lockkey.BackgroundLeader(), Databases: databases}},
		PollInterval: pollInterval,
		MaxDutyCycle: 1, // these tests need frequent polls
		Logger:       slog.New(slog.DiscardHandler),
	}
}

// watch runs a watcher of the leader's lock until the test ends.
func watch(t *testing.T, dsn string) (*lockwatch.Watcher, *syncbuf.Buffer) {
	t.Helper()
	return run(t, leaderLock(dsn))
}

func newWatcher(t *testing.T, cfg lockwatch.Config) *lockwatch.Watcher {
	t.Helper()
	w, err := lockwatch.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// run runs a watcher until the test ends, and returns its log.
func run(t *testing.T, cfg lockwatch.Config) (*lockwatch.Watcher, *syncbuf.Buffer) {
	t.Helper()
	log := &syncbuf.Buffer{}
	cfg.Logger = slog.New(slog.NewTextHandler(log, nil))
	w := newWatcher(t, cfg)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := w.Run(ctx); err != nil {
			t.Errorf("Run = %v, want nil", err)
		}
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
	return w, log
}

// await waits for a snapshot that satisfies the condition, and returns it.
func await(t *testing.T, w *lockwatch.Watcher, fact string, holds func(lockwatch.Snapshot) bool) lockwatch.Snapshot {
	t.Helper()
	var s lockwatch.Snapshot
	pgtest.Eventually(t, patience, fact, func() (bool, string) {
		s = w.Snapshot()
		state := fmt.Sprintf("%+v", s)
		if holder := holderOf(s); holder != nil {
			state += fmt.Sprintf("\nholder %+v", *holder)
		}
		return holds(s), state
	})
	return s
}

func holderOf(s lockwatch.Snapshot) *lockwatch.Holder {
	if len(s.Locks) == 0 {
		return nil
	}
	return s.Locks[0].Holder()
}

func isHeld(s lockwatch.Snapshot) bool { return s.Err == nil && holderOf(s) != nil }
func isUnheld(s lockwatch.Snapshot) bool {
	return s.Err == nil && len(s.Locks) == 1 && s.Locks[0].Known && holderOf(s) == nil
}
func isDown(s lockwatch.Snapshot) bool { return s.Err != nil && s.At.After(s.LastSuccess) }

// connectAs connects with further settings in the connection string.
func connectAs(t *testing.T, dsn, more string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), dsn+more)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return conn
}

func exec(t *testing.T, conn *pgx.Conn, sql string) {
	t.Helper()
	if _, err := conn.Exec(t.Context(), sql); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
}

const takeLock = "SELECT pg_advisory_lock(1886156915, 1)"

func TestSnapshotDescribesTheHolder(t *testing.T) {
	db := pgtest.Database(t)
	w, _ := watch(t, db.DSN)
	await(t, w, "unheld", isUnheld)
	conn := connectAs(t, db.DSN, "&application_name=replica-a")
	exec(t, conn, takeLock)
	s := await(t, w, "held", isHeld)
	state, holder := s.Locks[0], holderOf(s)
	if state.Datname != db.Name || state.Lock != "leader" || state.Holders != 1 || state.Terms != 1 {
		t.Errorf("lock state %+v", state)
	}
	if holder.PID != conn.PgConn().PID() || holder.ApplicationName != "replica-a" || holder.Usename != "postgres" ||
		holder.ClientAddr != "127.0.0.1" || !holder.Visible || holder.BackendStart.IsZero() {
		t.Errorf("holder %+v", holder)
	}
	exec(t, conn, "SELECT pg_advisory_lock_shared(1886156915, 1)") // a session with two modes is one holder
	waiter := db.Connect(t)
	ctx, cancel := context.WithCancel(t.Context())
	waited := make(chan struct{})
	go func() {
		defer close(waited)
		_, _ = waiter.Exec(ctx, takeLock)
	}()
	await(t, w, "one waits", func(s lockwatch.Snapshot) bool { return s.Locks[0].Waiters == 1 && s.Locks[0].Holders == 1 })
	cancel()
	<-waited
	exec(t, conn, "SELECT pg_advisory_unlock_all()")
	await(t, w, "unheld again", isUnheld)
}

func TestLogHasOneLineForEachChangeOfTheHolder(t *testing.T) {
	db := pgtest.Database(t)
	first, second := connectAs(t, db.DSN, "&application_name=a"), connectAs(t, db.DSN, "&application_name=b")
	exec(t, first, takeLock)
	w, log := watch(t, db.DSN)
	await(t, w, "held by a", isHeld)
	taken := make(chan error)
	go func() {
		_, err := second.Exec(context.WithoutCancel(t.Context()), takeLock) // gets the lock as soon as it is free
		taken <- err
	}()
	await(t, w, "b waits", func(s lockwatch.Snapshot) bool { return s.Locks[0].Waiters == 1 })
	exec(t, first, "SELECT pg_advisory_unlock_all()")
	if err := <-taken; err != nil {
		t.Fatal(err)
	}
	await(t, w, "held by b", func(s lockwatch.Snapshot) bool { return isHeld(s) && holderOf(s).ApplicationName == "b" })
	exec(t, second, "SELECT pg_advisory_unlock_all()")
	await(t, w, "unheld", isUnheld)
	exec(t, first, takeLock)
	at := await(t, w, "held by a again", isHeld).At
	await(t, w, "another poll", func(s lockwatch.Snapshot) bool { return s.At.After(at) })
	var changes []string
	for line := range strings.Lines(log.String()) {
		if _, change, found := strings.Cut(line, `level=INFO msg="lock holder changed" lock=leader datname=`+db.Name); found {
			changes = append(changes, strings.TrimSpace(change))
		}
	}
	want := []string{"from=unknown to=a", "from=a to=b", "from=b to=nobody", "from=nobody to=a"}
	if !slices.Equal(changes, want) {
		t.Errorf("%q, want %q in\n%s", changes, want, log)
	}
}

// A prepared transaction holds its locks without a session. The watcher names it, and says how to end it. The next
// one is another holder.
func TestPreparedTransactionHoldsTheLock(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"max_prepared_transactions": "1"}})
	w, log := watch(t, server.DSN("postgres"))
	conn := connectAs(t, server.DSN("postgres"), "")
	exec(t, conn, "CREATE TABLE work (id int)")
	for _, gid := range []string{"'leader'", "'it''s'"} {
		for _, sql := range []string{
			"BEGIN", "INSERT INTO work VALUES (1)", "SAVEPOINT s", "INSERT INTO work VALUES (2)",
			"SELECT pg_advisory_xact_lock(1886156915, 1)", "PREPARE TRANSACTION " + gid,
		} {
			exec(t, conn, sql)
		}
		want := lockwatch.Holder{ApplicationName: "prepared transaction " + gid, Usename: "postgres", Visible: true}
		await(t, w, "held by "+gid, func(s lockwatch.Snapshot) bool {
			return isHeld(s) && s.Locks[0].Holders == 1 && *holderOf(s) == want
		})
		exec(t, conn, "ROLLBACK PREPARED "+gid)
	}
	await(t, w, "unheld", isUnheld)
	if strings.Contains(log.String(), "pg_read_all_stats") || strings.Count(log.String(), "ROLLBACK PREPARED") != 2 {
		t.Errorf("want the way out, and no advice on rights:\n%s", log)
	}
}

func TestHolderOnUnixSocketHasNoAddress(t *testing.T) {
	db := pgtest.Database(t)
	w, _ := watch(t, db.DSN)
	conn := connectAs(t, fmt.Sprintf("user=postgres dbname=%s host=%s port=%d", db.Name, db.Server.SocketFolder(),
		db.Server.Port()), "")
	exec(t, conn, takeLock)
	if holder := holderOf(await(t, w, "held", isHeld)); holder.ClientAddr != "" || !holder.Visible {
		t.Errorf("holder %+v, want an empty address", holder)
	}
}

// Without grants, the role sees the pid of the holder, and the watcher logs once which right is missing. Each of these
// grants is enough.
func TestRoleWithoutGrantsSeesThePid(t *testing.T) {
	for _, grant := range []string{"pg_read_all_stats", "pg_monitor"} {
		t.Run(grant, func(t *testing.T) { testGrantShowsDetails(t, grant) })
	}
}

func testGrantShowsDetails(t *testing.T, grant string) {
	t.Helper()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	role := db.Name + "_plain"
	exec(t, admin, "CREATE ROLE "+role+" LOGIN")
	t.Cleanup(func() { _, _ = admin.Exec(context.Background(), "DROP ROLE "+role) })
	w, log := watch(t, strings.Replace(db.DSN, "postgres@", role+"@", 1))
	conn := connectAs(t, db.DSN, "&application_name=replica-a")
	exec(t, conn, takeLock)
	s := await(t, w, "held", isHeld)
	holder := holderOf(s)
	if holder.PID != conn.PgConn().PID() || holder.ApplicationName != "replica-a" || holder.Visible ||
		s.Locks[0].Activity != (lockwatch.Activity{}) || !holder.BackendStart.IsZero() {
		t.Errorf("holder %+v, want pid and name alone", holder)
	}
	polled := w.Snapshot().PollDuration.Count
	await(t, w, "five polls later", func(s lockwatch.Snapshot) bool { return s.PollDuration.Count > polled+5 })
	if got := strings.Count(log.String(), "pg_read_all_stats"); got != 1 {
		t.Errorf("%d warnings, want 1:\n%s", got, log.String())
	}
	exec(t, admin, "GRANT "+grant+" TO "+role)
	await(t, w, "visible with the grant", func(s lockwatch.Snapshot) bool { return isHeld(s) && holderOf(s).Visible })
}

// The grant alone shows nothing to a role with NOINHERIT. The warning's hint helps without a restart.
func TestRoleThatInheritsNothingIsToldWhatHelps(t *testing.T) {
	db := pgtest.Database(t)
	admin := db.Connect(t)
	var version int
	if err := admin.QueryRow(t.Context(), "SELECT current_setting('server_version_num')::int").Scan(&version); err != nil {
		t.Fatal(err)
	}
	if version < 150000 {
		t.Skip("PostgreSQL 14 shows the details to a member with NOINHERIT too")
	}

	role := db.Name + "_plain"
	exec(t, admin, "CREATE ROLE "+role+" LOGIN NOINHERIT IN ROLE pg_read_all_stats")
	t.Cleanup(func() { _, _ = admin.Exec(context.Background(), "DROP ROLE "+role) })
	exec(t, connectAs(t, db.DSN, "&application_name=replica-a"), takeLock)

	w, log := watch(t, strings.Replace(db.DSN, "postgres@", role+"@", 1))
	await(t, w, "hidden, with the hint", func(s lockwatch.Snapshot) bool {
		return isHeld(s) && !holderOf(s).Visible && strings.Contains(log.String(), "INHERIT, and revoke and grant it again")
	})

	exec(t, admin, "ALTER ROLE "+role+" INHERIT")
	exec(t, admin, "REVOKE pg_read_all_stats FROM "+role)
	exec(t, admin, "GRANT pg_read_all_stats TO "+role)
	await(t, w, "visible", func(s lockwatch.Snapshot) bool { return isHeld(s) && holderOf(s).Visible })
}

func TestSessionHasTheNameOfTheExporter(t *testing.T) {
	db := pgtest.Database(t)
	w, _ := watch(t, db.DSN)
	await(t, w, "unheld", isUnheld)
	var backends int
	err := db.Connect(t).QueryRow(t.Context(),
		"SELECT count(*) FROM pg_stat_activity WHERE application_name = 'leader-exporter' AND datname = $1",
		db.Name).Scan(&backends)
	if err != nil || backends != 1 {
		t.Errorf("%d backends of the watcher, %v; want 1", backends, err)
	}
}

func TestSharedHoldersAreCountedButDoNotLead(t *testing.T) {
	db := pgtest.Database(t)
	w, _ := watch(t, db.DSN)
	for range 2 {
		exec(t, db.Connect(t), "SELECT pg_advisory_lock_shared(1886156915, 1)")
	}
	s := await(t, w, "two holders", func(s lockwatch.Snapshot) bool {
		return len(s.Locks) == 1 &&
			s.Locks[0].Holders == 2
	})
	if holderOf(s) != nil {
		t.Errorf("holder %+v, want none", holderOf(s))
	}
	await(t, w, "their time is counted", func(s lockwatch.Snapshot) bool { return s.Locks[0].MultipleHolders > 0 })
}

// In a SQL_ASCII database, names can contain invalid UTF-8.
func TestInvalidUTF8InNamesIsReplaced(t *testing.T) {
	db := pgtest.Database(t)
	const ascii = " ENCODING 'SQL_ASCII' LC_COLLATE 'C' LC_CTYPE 'C' TEMPLATE template0"
	outer := db.Name + "_ascii"
	exec(t, db.Connect(t), "CREATE DATABASE "+outer+ascii)
	t.Cleanup(func() { _ = db.Server.Exec(context.Background(), "postgres", "DROP DATABASE "+outer+" WITH (FORCE)") })
	// Only a SQL_ASCII session can use such a name.
	name := outer + "_\xff"
	for _, sql := range []string{`CREATE DATABASE "` + name + `"` + ascii, `CREATE ROLE "` + name + `" LOGIN SUPERUSER`} {
		if err := db.Server.Exec(t.Context(), outer, sql); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		for _, sql := range []string{`DROP DATABASE "` + name + `" WITH (FORCE)`, `DROP ROLE "` + name + `"`} {
			if err := db.Server.Exec(context.Background(), outer, sql); err != nil {
				t.Error(err)
			}
		}
	})
	connConfig := func() (*pgx.ConnConfig, error) {
		config, err := pgx.ParseConfig(db.DSN)
		if err == nil {
			config.User, config.Database = name, name
		}
		return config, err
	}
	config, err := connConfig()
	if err != nil {
		t.Fatal(err)
	}
	holder, err := pgx.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer holder.Close(context.Background())
	exec(t, holder, takeLock)
	cfg := leaderLock("")
	cfg.ConnConfig = connConfig
	w, _ := run(t, cfg)
	s := await(t, w, "held", isHeld)
	if want := outer + "_\uFFFD"; holderOf(s).Usename != want || s.Locks[0].Datname != want {
		t.Errorf("usename %q, datname %q; want the bad byte replaced", holderOf(s).Usename, s.Locks[0].Datname)
	}
}

// The watcher recovers when pg_hba.conf allows its login again.
func TestRejectedLoginIsAnAuthFailure(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	dsn := server.DSN("postgres")
	w, log := watch(t, dsn)
	admin := connectAs(t, fmt.Sprintf("user=postgres dbname=postgres host=%s port=%d", server.SocketFolder(),
		server.Port()), "")
	await(t, w, "up", isUnheld)
	if err := server.SetHBA(t.Context(), "local all all trust", "host all all all reject"); err != nil {
		t.Fatal(err)
	}
	exec(t, admin, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'leader-exporter'")
	s := await(t, w, "down for its login", func(s lockwatch.Snapshot) bool { return isDown(s) && s.Failures["auth"] > 2 })
	if s.Locks[0].Holder() != nil || s.Locks[0].Holders != 0 {
		t.Errorf("a down target says %+v of its lock", s.Locks[0])
	}
	if got := strings.Count(log.String(), "target down"); got > 2 { // one for the ended session, one for the login
		t.Errorf("%d lines for one outage:\n%s", got, log.String())
	}
	if err := server.SetHBA(t.Context(), "local all all trust", "host all all all trust"); err != nil {
		t.Fatal(err)
	}
	await(t, w, "up again", isUnheld)
}

// The watcher can start before the server. It recovers after each stop.
func TestWatcherRecoversWhenTheServerReturns(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	if err := server.Stop(pgserver.Fast); err != nil {
		t.Fatal(err)
	}
	w, log := watch(t, server.DSN("postgres"))
	if s := w.Snapshot(); s.Err == nil {
		t.Errorf("the target is up before its first answer: %+v", s)
	}
	s := await(t, w, "down", func(s lockwatch.Snapshot) bool { return isDown(s) && s.Failures["connect"] > 1 })
	if len(s.Locks) != 0 {
		t.Errorf("locks of a server that never answered: %+v", s.Locks)
	}
	for _, mode := range []pgserver.Mode{pgserver.Fast, pgserver.Immediate} {
		if err := server.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		exec(t, connectAs(t, server.DSN("postgres"), ""), takeLock)
		await(t, w, "held", isHeld)
		if err := server.Stop(mode); err != nil {
			t.Fatal(err)
		}
		s := await(t, w, "down", isDown)
		if s.Locks[0].Holder() != nil {
			t.Errorf("the last holder outlives its server: %+v", s.Locks[0].Holder())
		}
	}
	if got := strings.Count(log.String(), "target up"); got != 2 {
		t.Errorf("%d lines of a target that came up twice:\n%s", got, log.String())
	}
}

func TestPollOfAPausedServerTimesOut(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	cfg := leaderLock(server.DSN("postgres"))
	cfg.PollTimeout = 300 * time.Millisecond
	w := newWatcher(t, cfg)
	if err := server.Pause(); err != nil {
		t.Fatal(err)
	}
	s, err := w.Poll(t.Context())
	if err == nil || s.Err == nil || s.Failures["timeout"] != 1 ||
		!strings.Contains(err.Error(), "within the poll timeout (300ms)") {
		t.Errorf("poll of a paused server: %v, %+v; want a timeout", err, s)
	}
	if err := server.Resume(); err != nil {
		t.Fatal(err)
	}
	pgtest.Eventually(t, patience, "the resumed server answers", func() (bool, string) {
		_, err := w.Poll(t.Context())
		return err == nil, fmt.Sprint(err)
	})
}

// Readers do not wait for a poll that hangs.
func TestHolderIsUnknownWhileAPollHangs(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	exec(t, connectAs(t, server.DSN("postgres"), ""), takeLock)
	cfg := leaderLock(server.DSN("postgres"))
	cfg.PollTimeout = time.Hour
	w, _ := run(t, cfg)
	await(t, w, "held", isHeld)
	if err := server.Pause(); err != nil {
		t.Fatal(err)
	}
	s := await(t, w, "unknown", func(s lockwatch.Snapshot) bool { return s.Err != nil && !s.At.IsZero() })
	if l := s.Locks[0]; holderOf(s) != nil || l.Holders != 0 || l.Terms != 1 ||
		!strings.Contains(s.Err.Error(), "the last poll ended") {
		t.Errorf("%+v, %v; want one term, and nothing about the present", l, s.Err)
	}
	if err := server.Resume(); err != nil {
		t.Fatal(err)
	}
	await(t, w, "held again", isHeld)
}

// The same key in another database is another lock. So is the bigint whose halves equal the pair.
func TestSimilarLocksAreNotMixedUp(t *testing.T) {
	db, other := pgtest.Database(t), pgtest.Database(t) // on one server
	exec(t, other.Connect(t), takeLock)
	exec(t, db.Connect(t), "SELECT pg_advisory_lock((1886156915::bigint << 32) | 1)")
	w, _ := watch(t, db.DSN)
	s := await(t, w, "both are in pg_locks", func(s lockwatch.Snapshot) bool { return s.Err == nil && s.ServerLocks >= 2 })
	if s.Locks[0].Holders != 0 || holderOf(s) != nil {
		t.Errorf("lock state %+v, want unheld", s.Locks[0])
	}
}

func TestConnectionStringCanSetTheApplicationName(t *testing.T) {
	db := pgtest.Database(t)
	w, _ := watch(t, db.DSN+"&application_name=mine")
	await(t, w, "up", isUnheld)
	var n int
	if err := db.Connect(t).QueryRow(t.Context(),
		"SELECT count(*) FROM pg_stat_activity WHERE application_name = 'mine'").Scan(&n); err != nil || n != 1 {
		t.Errorf("%d backends named mine, %v", n, err)
	}
}

// A hot standby has advisory locks of its own. They count only after it is promoted.
func TestLocksOfAHotStandbyAreIgnored(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Standby: true})
	exec(t, connectAs(t, server.DSN("postgres"), ""), takeLock)
	w, _ := watch(t, server.DSN("postgres"))
	s := await(t, w, "in recovery", func(s lockwatch.Snapshot) bool { return s.Err == nil && s.InRecovery })
	if len(s.Locks) != 0 {
		t.Errorf("locks of a hot standby: %+v", s.Locks)
	}
	if err := server.Exec(t.Context(), "postgres", "SELECT pg_promote()"); err != nil {
		t.Fatal(err)
	}
	await(t, w, "held", func(s lockwatch.Snapshot) bool { return isHeld(s) && !s.InRecovery })
}

// After a poll that took many intervals, the next one starts at once. The watcher does not catch up on the others.
func TestMissedPollsAreSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begin := time.Now()
		var at []time.Duration
		cfg := leaderLock("")
		cfg.PollInterval = time.Second
		cfg.ConnConfig = func() (*pgx.ConnConfig, error) {
			if at = append(at, time.Since(begin)); len(at) == 2 {
				time.Sleep(10*time.Second + time.Millisecond)
			}
			return nil, errors.New("no")
		}
		w := newWatcher(t, cfg)
		ctx, cancel := context.WithTimeout(t.Context(), 14*time.Second)
		defer cancel()
		if err := w.Run(ctx); err != nil {
			t.Fatal(err)
		}
		const late = 11*time.Second + time.Millisecond
		if want := []time.Duration{0, time.Second, late, late + time.Second, late + 2*time.Second}; !slices.Equal(at, want) {
			t.Errorf("polls at %v, want %v", at, want)
		}
	})
}

// The watcher sends no statement to a server that is too old.
func TestServerOlderThan14IsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		server.SetVersion("13.23 (Debian 13.23-1)")
		pool := server.Client("exporter").Pool(t)
		cfg := leaderLock("")
		cfg.ConnConfig = func() (*pgx.ConnConfig, error) { return pool.Config().ConnConfig, nil }
		s, err := newWatcher(t, cfg).Poll(t.Context())
		if err == nil || s.Err == nil || !strings.Contains(err.Error(),
			"the server is PostgreSQL 13.23 (Debian 13.23-1): version 14 or newer is required") {
			t.Errorf("Poll = %v, up %v; want the version named", err, s.Err == nil)
		}
		if got := server.Statements(); len(got) != 0 {
			t.Errorf("it was asked %v", got)
		}
	})
}

func TestNewNamesEveryMissingField(t *testing.T) {
	_, err := lockwatch.New(lockwatch.Config{})
	if err == nil || !strings.Contains(err.Error(), "ConnConfig") ||
		!strings.Contains(err.Error(), "Config.Locks is empty") {
		t.Errorf("New of an empty Config: %v", err)
	}
}
