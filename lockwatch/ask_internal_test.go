package lockwatch

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/safesql"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// manual is a watcher that polls when a test calls poll.
type manual struct {
	*Watcher
	t *testing.T
}

func newManual(t *testing.T, dsn string, databases ...string) manual {
	t.Helper()
	w, err := New(Config{
		Locks:      []Lock{{Name: "background-leader", Key: lockkey.BackgroundLeader(), Databases: databases}},
		ConnConfig: func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(dsn) },
		Logger:     slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.disconnect)
	return manual{w, t}
}

// poll polls once. It reports whether a session holds the lock, and whether the poll has read pg_locks.
func (m manual) poll() (isHeld, hasRead bool) {
	m.t.Helper()
	before := m.snapshot.Load().ReadAt
	if err := m.Watcher.poll(m.t.Context()); err != nil {
		m.t.Fatal(err)
	}
	s := m.snapshot.Load()
	return s.Locks[0].Holder() != nil, !s.ReadAt.Equal(before)
}

// wantPoll polls once and checks the results.
func (m manual) wantPoll(when string, isHeld, hasRead bool) {
	m.t.Helper()
	if held, read := m.poll(); held != isHeld || read != hasRead {
		m.t.Errorf("%s: held %v, read pg_locks %v; want %v and %v", when, held, read, isHeld, hasRead)
	}
}

// lead takes the lock, and that of a term, on a connection of its own.
func lead(t *testing.T, db *pgtest.DB, withTerm bool) *pgx.Conn {
	t.Helper()
	conn := db.Connect(t)
	if _, err := conn.Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
	if withTerm {
		sql := fmt.Sprintf("SELECT pg_advisory_lock(%v)", lockkey.BackgroundLeader().Term(7))
		if _, err := conn.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	return conn
}

func unlockAll(t *testing.T, conn *pgx.Conn) {
	t.Helper()
	if _, err := conn.Exec(t.Context(), "SELECT pg_advisory_unlock_all()"); err != nil {
		t.Fatal(err)
	}
}

// The times of a term are as exact as if each poll had read pg_locks.
func TestEachPollSeesTheTerm(t *testing.T) {
	db := pgtest.Database(t)
	lead(t, db, true)
	for _, dsn := range []string{db.DSN, db.Server.DSN("postgres")} {
		w := newManual(t, dsn, db.Name)
		w.wantPoll("first poll", true, true)
		w.wantPoll("second poll", true, false)
		seen := w.snapshot.Load().Locks[0].Term
		w.wantPoll("third poll", true, false)
		if next := w.snapshot.Load().Locks[0].Term; !next.LastSeen.After(seen.LastSeen) || next.ID() != seen.ID() {
			t.Errorf("term %+v after %+v, want the same one, seen later", next, seen)
		}
	}
}

// The leader's session releases its locks and lives on.
func TestNextPollSeesThatALeaderReleasedItsLock(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	conn := lead(t, db, true)
	w.wantPoll("first poll", true, true)
	w.wantPoll("second poll", true, false)
	unlockAll(t, conn)
	w.wantPoll("after the release", false, true)
	if changes := w.snapshot.Load().Changes; len(changes) != 1 || changes[0].End.IsZero() {
		t.Errorf("changes %+v, want one term that ended", changes)
	}
	w.wantPoll("while nobody leads", false, true)
}

// With AllDatabases, most databases never have a leader. If another one has, they are no reason to read pg_locks.
func TestOtherDatabasesNeedNoLeader(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	unused := pgtest.On(t, server)
	w := newManual(t, unused.DSN, AllDatabases)
	poll := func(when string, isHeld, hasRead bool) {
		w.budget.paidAt = time.Now().Add(-time.Minute)
		w.wantPoll(when, isHeld, hasRead)
	}
	poll("without any leader", false, true)
	poll("still without any leader", false, true)
	conn := lead(t, &pgtest.DB{DSN: server.DSN("postgres")}, true)
	poll("with a leader in postgres", true, true)
	before := w.snapshot.Load().Locks[1]
	poll("next poll", true, false)
	if free := w.snapshot.Load().Locks[1]; free.Datname != unused.Name || !free.Known || free.Unheld <= before.Unheld {
		t.Errorf("%+v, want a lock that is still free", free)
	}
	if _, err := conn.Exec(t.Context(), "SELECT pg_advisory_unlock_all()"); err != nil {
		t.Fatal(err)
	}
	w.budget.readAt = time.Time{}
	poll("when the leader is gone", false, true)
	poll("while it is missing", false, true)
}

// PostgreSQL returns at most 1664 columns.
func TestPollOfThousandsOfDatabasesDoesNotReadPgLocks(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	lead(t, &pgtest.DB{DSN: server.DSN("postgres")}, true)
	w := newManual(t, server.DSN("postgres"), AllDatabases)
	w.wantPoll("first poll", true, true)
	for i := range 2000 {
		datname := fmt.Sprint("unused", i)
		w.locks.locks[lockID{0, datname}] = newTrackedLock(datname, w.cfg.Locks[0], time.Second)
		w.locks.locks[lockID{0, datname}].state.Known = true
	}
	w.conn.questions = w.locks.questions()
	w.wantPoll("with more databases", true, false)
}

// The exporter restarts, and the leader of one database ends at the same time. That database still needs a leader.
func TestDatabaseOfAResumedTermNeedsALeader(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	lead(t, &pgtest.DB{DSN: server.DSN("postgres")}, true)
	conn := lead(t, pgtest.On(t, server), true)
	w := newManual(t, server.DSN("postgres"), AllDatabases)
	w.wantPoll("with both leaders", true, true)
	unlockAll(t, conn)
	w.cfg.Resume = []Term{*w.snapshot.Load().Locks[1].Term}
	w.locks = newLockTracker(w.cfg)
	w.conn.questions = nil
	for _, when := range []string{"after the restart", "while one leader is missing"} {
		w.budget.paidAt = time.Now().Add(-time.Minute)
		w.wantPoll(when, true, true)
	}
}

// Behind a pooler, the next leader can get the session of the last one. So can a person who takes the lock.
func TestNextHolderInTheSameSessionHasItsOwnTerm(t *testing.T) {
	db := pgtest.Database(t)
	for _, dsn := range []string{db.DSN, db.Server.DSN("postgres")} {
		w := newManual(t, dsn, db.Name)
		conn := lead(t, db, true)
		w.wantPoll("first poll", true, true)
		replica := fmt.Sprintf("pg_advisory_lock(1886156915, 1), pg_advisory_lock(%v)", lockkey.BackgroundLeader().Term(9))
		for _, locks := range []string{replica, "pg_advisory_lock(1886156915, 1)", replica} {
			unlockAll(t, conn)
			if _, err := conn.Exec(t.Context(), "SELECT "+locks); err != nil {
				t.Fatal(err)
			}
			w.budget.readAt = w.budget.readAt.Add(-time.Minute)
			w.budget.paidAt = w.budget.readAt
			w.wantPoll("after "+locks, true, true)
			if changes := w.snapshot.Load().Changes; len(changes) != 2 || changes[0].End.IsZero() || !changes[1].End.IsZero() {
				t.Errorf("after %s: changes %+v, want the end of one term and the start of another", locks, changes)
			}
			w.budget.paidAt = w.budget.readAt.Add(-time.Minute)
			w.poll() // reads pg_locks again if the holder has no term
		}
		unlockAll(t, conn)
	}
}

// The leader takes the lock of its term just after its lock. A poll in between takes it for another session.
func TestNextPollSeesTheLockOfTheTerm(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	conn := lead(t, db, false)
	w.wantPoll("first poll", true, true)
	if _, err := conn.Exec(t.Context(), fmt.Sprintf("SELECT pg_advisory_lock(%v)",
		lockkey.BackgroundLeader().Term(7))); err != nil {
		t.Fatal(err)
	}
	w.wantPoll("second poll", true, true)
	if !w.snapshot.Load().Locks[0].Activity.HasTerm {
		t.Error("the holder has no term")
	}
	w.wantPoll("third poll", true, false)
}

// Without a term's lock, the watcher can ask only for the session and its last statement.
func TestPollSeesThatAHoldersSessionEnded(t *testing.T) {
	db := pgtest.Database(t)
	for name, dsn := range map[string]string{"same database": db.DSN, "other database": db.Server.DSN("postgres")} {
		t.Run(name, func(t *testing.T) {
			w := newManual(t, dsn, db.Name)
			conn := lead(t, db, name == "other database")
			w.wantPoll("first poll", true, true)
			w.wantPoll("second poll", true, name == "same database") // it may see the lock of a term
			w.wantPoll("third poll", true, false)
			unlockAll(t, conn)
			w.refill()
			w.wantPoll("after the release", false, true)
			conn = lead(t, db, false)
			w.wantPoll("next holder", true, true)
			if err := conn.Close(context.Background()); err != nil {
				t.Fatal(err)
			}
			pgtest.Eventually(t, 30*time.Second, "unheld", func() (bool, string) { //nolint:mnd // patience
				isHeld, hasRead := w.poll()
				return !isHeld && hasRead, fmt.Sprint(isHeld, hasRead)
			})
		})
	}
}

// On a server with many locks, the time for a reading of pg_locks can be used up. A holder that is gone is then no
// longer known.
func TestHolderThatIsGoneIsUnknownUntilPgLocksCanBeRead(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	conn := lead(t, db, true)
	w.wantPoll("first poll", true, true)
	unlockAll(t, conn)
	w.budget.paidAt = time.Now().Add(time.Minute)
	w.wantPoll("after the release", false, false)
	if s := w.snapshot.Load(); s.Err != nil || s.Locks[0].Known || s.Interval != w.cfg.PollInterval {
		t.Errorf("%+v, want a lock in an unknown state", s)
	}
	w.budget.paidAt = time.Now().Add(-time.Minute)
	w.wantPoll("next poll", false, true)
}

// The role may not call the function that answers whether a session lives.
func TestPollReadsPgLocksIfTheServerRefusesQuestions(t *testing.T) {
	db := pgtest.Database(t)
	role := db.Name + "_restricted"
	admin := db.Connect(t)
	for _, sql := range []string{
		"CREATE ROLE " + role + " LOGIN",
		"REVOKE EXECUTE ON FUNCTION pg_catalog.pg_stat_get_activity FROM public",
	} {
		if _, err := admin.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { _, _ = admin.Exec(context.Background(), "DROP ROLE "+role) })
	w := newManual(t, strings.Replace(db.DSN, "postgres@", role+"@", 1))
	lead(t, db, false)
	for _, when := range []string{"first poll", "second poll", "third poll"} {
		w.wantPoll(when, true, true)
	}
	if !w.conn.cannotAsk {
		t.Error("the watcher would ask again")
	}
}

// The role can no longer see when the holder's session started. That does not mean that the session has ended.
func TestHolderStaysWhenTheRoleLosesItsRights(t *testing.T) {
	db := pgtest.Database(t)
	role := db.Name + "_revoked"
	admin := db.Connect(t)
	for _, sql := range []string{"CREATE ROLE " + role + " LOGIN", "GRANT pg_read_all_stats TO " + role} {
		if _, err := admin.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { _, _ = admin.Exec(context.Background(), "DROP ROLE "+role) })
	w := newManual(t, strings.Replace(db.DSN, "postgres@", role+"@", 1))
	lead(t, db, false)
	w.wantPoll("first poll", true, true)
	w.wantPoll("second poll", true, true)
	if _, err := admin.Exec(t.Context(), "REVOKE pg_read_all_stats FROM "+role); err != nil {
		t.Fatal(err)
	}
	w.budget.paidAt = time.Now().Add(time.Minute)
	w.wantPoll("without rights", true, false)
}

// A term's lock is free for anybody who knows its key. Process ids repeat too.
func TestHolderThatIsGoneDoesNotReturn(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	conn := lead(t, db, true)
	w.wantPoll("first poll", true, true)
	unlockAll(t, conn)
	w.budget.paidAt = time.Now().Add(time.Minute)
	w.wantPoll("after the release", false, false)
	other := db.Connect(t)
	if _, err := other.Exec(t.Context(), fmt.Sprintf("SELECT pg_advisory_lock(%v)",
		lockkey.BackgroundLeader().Term(7))); err != nil {
		t.Fatal(err)
	}
	w.wantPoll("while another session has the term's lock", false, false)
	if state := w.snapshot.Load().Locks[0]; !state.HolderGone {
		t.Errorf("%+v, want a holder that is gone", state)
	}
	w.budget.paidAt = time.Now().Add(-time.Minute)
	w.wantPoll("when pg_locks can be read", false, true)
	if state := w.snapshot.Load().Locks[0]; state.HolderGone || !state.Known {
		t.Errorf("%+v, want a free lock", state)
	}
}

func TestSessionWithTheSameProcessIDIsNotTheHolder(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	lead(t, db, false)
	w.wantPoll("first poll", true, true)
	w.wantPoll("second poll", true, true)
	w.budget.paidAt = time.Now().Add(-time.Minute)
	for _, lock := range w.locks.locks {
		lock.previous.holder.BackendStart = lock.previous.holder.BackendStart.Add(-time.Microsecond)
	}
	w.conn.questions = w.locks.questions()
	w.wantPoll("after the process id was used again", true, true)
	w.wantPoll("next poll", true, false)
}

// Some poolers announce the process id of their first session, and use others later.
func TestWatcherDoesNotAskThroughAPooler(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	lead(t, db, true)
	w.wantPoll("first poll", true, true)
	hijacked, err := db.Connect(t).PgConn().Hijack()
	if err != nil {
		t.Fatal(err)
	}
	hijacked.PID = w.conn.PID()
	safesql.Close(w.conn.PgConn)
	if w.conn.PgConn, err = pgconn.Construct(hijacked); err != nil {
		t.Fatal(err)
	}
	w.wantPoll("in another session", true, true)
	w.wantPoll("next poll", true, true)
	w.wantPrepared("")
}

// The next poll may read pg_locks, which can take longer than three intervals.
func TestTargetStaysUpWhilePgLocksIsRead(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	lead(t, db, true)
	w.wantPoll("first poll", true, true)
	w.budget.cost = 4 * time.Second
	w.wantPoll("second poll", true, false)
	s := w.snapshot.Load()
	if later := s.at(s.At.Add(s.Interval + 4*time.Second)); later.Err != nil {
		t.Errorf("while pg_locks is read: %v", later.Err)
	}
}

func TestEachPollReadsTheHeartbeat(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	conn := lead(t, db, true)
	age := func() time.Duration { return *w.snapshot.Load().Locks[0].Activity.HeartbeatAge }
	w.wantPoll("first poll", true, true)
	first := age()
	if w.wantPoll("second poll", true, false); age() <= first {
		t.Errorf("age %v after %v, want more", age(), first)
	}
	sent := time.Now()
	if err := safesql.Ping(t.Context(), conn.PgConn()); err != nil {
		t.Fatal(err)
	}
	if w.wantPoll("after a heartbeat", true, false); age() > time.Since(sent) {
		t.Errorf("age %v, but the heartbeat was sent %v ago", age(), time.Since(sent))
	}
}
