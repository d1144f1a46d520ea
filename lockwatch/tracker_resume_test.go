package lockwatch_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// pollResuming polls the leader's lock once with a new watcher that resumes these terms.
func pollResuming(t *testing.T, dsn string, resume []lockwatch.Term) lockwatch.Snapshot {
	t.Helper()
	cfg := leaderLock(dsn)
	cfg.Resume = resume
	s, err := newWatcher(t, cfg).Poll(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A resumed term continues if the same backend still holds the lock, and ends if another one does. The watcher ignores
// resumed terms that have ended, or that belong to another lock, key or cluster.
func TestResumedTermContinuesOrEnds(t *testing.T) {
	db := pgtest.Database(t)
	poll := func(resume ...lockwatch.Term) lockwatch.Snapshot {
		t.Helper()
		return pollResuming(t, db.DSN, resume)
	}
	lead := func() (holder *pgx.Conn) {
		holder = db.Connect(t)
		exec(t, holder, "SELECT pg_advisory_lock(1886156915, 1)")
		return holder
	}
	holder := lead()
	first := poll()
	if len(first.Changes) != 1 || first.Locks[0].Term == nil || !first.Changes[0].End.IsZero() {
		t.Fatalf("first look: changes %+v, term %+v", first.Changes, first.Locks[0].Term)
	}
	begun := first.Changes[0]

	again := poll(begun)
	if term := again.Locks[0].Term; len(again.Changes) != 0 || !term.Start.Equal(begun.Start) ||
		!term.LastSeen.After(begun.LastSeen) {
		t.Errorf("resumed: changes %+v, term %+v; want the term of %v to continue", again.Changes, term, begun.Start)
	}
	if got := again.Locks[0].Term.Start; !got.Equal(begun.Start) || again.Locks[0].Terms != 1 {
		t.Errorf("the holder's term starts at %v, %d terms; want %v and 1", got, again.Locks[0].Terms, begun.Start)
	}

	if begun.Key != lockkey.BackgroundLeader() || begun.Server.SystemIdentifier == 0 ||
		!begun.Server.Started.Before(begun.Holder.BackendStart) {
		t.Errorf("the term is of key %v on %+v", begun.Key, begun.Server)
	}
	over, elsewhere, otherKey, otherServer := begun, begun, begun, begun
	over.End = begun.LastSeen
	elsewhere.Lock = "another"
	otherKey.Key = lockkey.Bigint(7)
	otherServer.Server.SystemIdentifier++
	for name, term := range map[string]lockwatch.Term{
		"ended": over, "of another lock": elsewhere,
		"of another key": otherKey, "of another server": otherServer,
	} {
		if s := poll(term); len(s.Changes) != 1 || s.Changes[0].Start.Equal(begun.Start) {
			t.Errorf("%s: changes %+v, want a term that begins now", name, s.Changes)
		}
	}

	before, blind := begun, begun
	before.Server.Started = begun.Server.Started.Add(-time.Hour)
	if s := poll(before); len(s.Changes) != 2 || s.Changes[0].End.IsZero() {
		t.Errorf("before a restart of the server: changes %+v, want its end and a begin", s.Changes)
	}
	blind.Holder.BackendStart = time.Time{}
	if s := poll(blind, begun); len(s.Changes) != 1 || s.Changes[0].End.IsZero() {
		t.Errorf("resumed twice: changes %+v, want one of the two to end", s.Changes)
	}

	if err := holder.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	pgtest.Eventually(t, patience, "the lock is free", func() (bool, string) {
		return poll().Locks[0].Holder() == nil, ""
	})
	lead()
	s := poll(begun)
	if len(s.Changes) != 2 || !s.Changes[0].LastSeen.Equal(begun.LastSeen) ||
		!s.Changes[0].End.Equal(s.Changes[1].Start) || s.Changes[1].Holder.PID == begun.Holder.PID {
		t.Errorf("another holder: changes %+v, want the end of %+v and the begin of another", s.Changes, begun)
	}
}

// A role that sees only the pid can resume a term, too, even if it may not call pg_control_system. After a restart of
// the server, the term has ended.
func TestTermContinuesUntilTheServerRestartsIfOnlyThePidIsVisible(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	for _, sql := range []string{
		"CREATE ROLE blind LOGIN", "REVOKE EXECUTE ON FUNCTION pg_control_system() FROM PUBLIC",
		"CREATE ROLE sees LOGIN", "GRANT EXECUTE ON FUNCTION pg_control_system() TO sees",
	} {
		if err := server.Exec(t.Context(), "postgres", sql); err != nil {
			t.Fatal(err)
		}
	}
	poll := func(role string, resume ...lockwatch.Term) lockwatch.Snapshot {
		t.Helper()
		return pollResuming(t, strings.Replace(server.DSN("postgres"), "postgres@", role+"@", 1), resume)
	}
	begun := make(map[string]lockwatch.Term)
	exec(t, connectAs(t, server.DSN("postgres"), ""), takeLock)
	for _, role := range []string{"blind", "sees"} {
		term := *poll(role).Locks[0].Term
		if !term.Holder.BackendStart.IsZero() || (term.Server.SystemIdentifier == 0) != (role == "blind") ||
			term.Server.Started.IsZero() {
			t.Errorf("%s: term %+v", role, term)
		}
		if s := poll(role, term); len(s.Changes) != 0 || !s.Locks[0].Term.Start.Equal(term.Start) {
			t.Errorf("%s: resumed: changes %+v, want the term to continue", role, s.Changes)
		}
		begun[role] = term
	}
	if err := server.Stop(pgserver.Fast); err != nil {
		t.Fatal(err)
	}
	if err := server.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	holder := connectAs(t, server.DSN("postgres"), "")
	exec(t, holder, takeLock)
	for role, term := range begun {
		term.Holder.PID = holder.PgConn().PID() // in a container, pids repeat after a restart
		if s := poll(role, term); len(s.Changes) != 2 || !s.Changes[0].End.Equal(s.Changes[1].Start) {
			t.Errorf("%s: after a restart: changes %+v, want an end and a begin", role, s.Changes)
		}
	}
}

func TestTermEndsWhenItsDatabaseIsDropped(t *testing.T) {
	server := pgtest.Database(t)
	admin := server.Connect(t)
	exec(t, admin, "CREATE DATABASE term_ends_with_me")
	inside, err := pgx.ParseConfig(server.DSN)
	if err != nil {
		t.Fatal(err)
	}
	inside.Database = "term_ends_with_me"
	holder, err := pgx.ConnectConfig(t.Context(), inside)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = holder.Close(context.Background()) }) // this also keeps the garbage collector from closing it
	exec(t, holder, "SELECT pg_advisory_lock(1886156915, 1)")
	ended := make(chan lockwatch.Term, 1)
	cfg := leaderLock(server.DSN, lockwatch.AllDatabases)
	cfg.OnSnapshot = func(s lockwatch.Snapshot) {
		for _, term := range s.Changes {
			if term.Datname == "term_ends_with_me" && !term.End.IsZero() {
				ended <- term
			}
		}
	}
	w, _ := run(t, cfg)
	await(t, w, "the term is seen", func(s lockwatch.Snapshot) bool {
		for _, lock := range s.Locks {
			if lock.Datname == "term_ends_with_me" && lock.Term != nil {
				return true
			}
		}
		return false
	})
	exec(t, admin, "DROP DATABASE term_ends_with_me WITH (FORCE)")
	if term := <-ended; term.End.Before(term.LastSeen) || term.Holder.PID == 0 {
		t.Errorf("term %+v", term)
	}
}

// The watcher keeps watching a database that stops accepting connections or becomes a template. So does a later watcher
// that resumes a term in it. It does not start to watch such a database.
func TestDatabaseIsWatchedAsLongAsItExists(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	admin := connectAs(t, server.DSN("postgres"), "")
	exec(t, admin, "CREATE DATABASE followed")
	exec(t, connectAs(t, server.DSN("followed"), ""), takeLock)
	cfg := leaderLock(server.DSN("postgres"), lockwatch.AllDatabases)
	w, _ := run(t, cfg)
	s := await(t, w, "held", func(s lockwatch.Snapshot) bool { return exclusive(s, "leader", "followed") })
	begun, _ := state(s, "leader", "followed")
	for _, change := range []string{"ALLOW_CONNECTIONS false", "IS_TEMPLATE true"} {
		exec(t, admin, "ALTER DATABASE followed "+change)
		polled := w.Snapshot().PollDuration.Count
		s = await(t, w, "two polls later", func(s lockwatch.Snapshot) bool { return s.PollDuration.Count > polled+2 })
		if l, _ := state(s, "leader", "followed"); l.Term == nil || !l.Term.Start.Equal(begun.Term.Start) || l.Terms != 1 ||
			len(s.Locks) != 2 {
			t.Errorf("after %s: %+v of %d locks, want the term of %v to continue, and no template", change, l,
				len(s.Locks), begun.Term)
		}
	}
	cfg.Resume = []lockwatch.Term{*begun.Term}
	again, _ := run(t, cfg)
	s = await(t, again, "up", func(s lockwatch.Snapshot) bool { return s.Err == nil })
	if l, _ := state(s, "leader", "followed"); l.Term == nil || !l.Term.Start.Equal(begun.Term.Start) {
		t.Errorf("resumed: %+v, want the term of %v to continue", l, begun.Term)
	}
}

// After a reboot, the alerts must expect a leader in the database that has lost it, and in no other. The next restart
// retires that database.
func TestRestartRemembersOnlyTheDatabaseThatHasLostItsLeader(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	admin := connectAs(t, server.DSN("postgres"), "")
	for _, name := range []string{"lost", "dropped"} {
		exec(t, admin, "CREATE DATABASE "+name)
		exec(t, connectAs(t, server.DSN(name), ""), takeLock)
	}

	var terms []lockwatch.Term
	restart := func() (led []string) {
		t.Helper()
		cfg := leaderLock(server.DSN("postgres"), lockwatch.AllDatabases)
		cfg.Resume = terms
		s, err := newWatcher(t, cfg).Poll(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		terms = s.Changes
		for _, lock := range s.Locks {
			if lock.Led > 0 {
				led = append(led, lock.Datname)
			}
		}
		return led
	}
	restart()

	exec(t, admin, "DROP DATABASE dropped WITH (FORCE)")
	exec(t, admin, "SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE datname = 'lost'")

	if led := restart(); !slices.Equal(led, []string{"lost"}) {
		t.Errorf("after a restart, %q have had a leader, want only lost", led)
	}
	if led := restart(); len(led) > 0 {
		t.Errorf("after a second restart, %q have had a leader, want none", led)
	}
}
