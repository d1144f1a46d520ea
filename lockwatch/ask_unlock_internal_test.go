package lockwatch

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/lockkey"
)

const (
	lockOwn   = "SELECT pg_advisory_lock(42)"
	unlockOwn = "SELECT pg_advisory_unlock(42)"
)

// refill lets the budget allow as many readings as it can save.
func (m manual) refill() { m.budget.paidAt = time.Now().Add(-time.Hour) }

// watchOwn returns a watcher for the lock of a service that takes it itself. The watcher already knows the holder.
func watchOwn(t *testing.T, dsn string) manual {
	t.Helper()
	w := newManual(t, dsn)
	w.cfg.Locks[0].Key, w.cfg.Locks[0].CheckInterval = lockkey.Bigint(42), NoHeartbeat
	w.wantPoll("first poll", true, true)
	w.wantPoll("second poll", true, true)
	w.refill()
	return w
}

// send sends each text as one message.
func send(t *testing.T, conn *pgx.Conn, messages ...string) {
	t.Helper()
	for _, sql := range messages {
		if _, err := conn.PgConn().Exec(t.Context(), sql).ReadAll(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNextPollSeesAnUnlockOnALivingConnection(t *testing.T) {
	db := pgtest.Database(t)
	for name, test := range map[string]struct{ lock, unlock []string }{
		"alone":                 {[]string{lockOwn}, []string{unlockOwn}},
		"before a pool's ping":  {[]string{lockOwn}, []string{unlockOwn, "SELECT 1"}},
		"among statements":      {[]string{lockOwn}, []string{"SELECT 2; " + unlockOwn + "; SELECT 3"}},
		"in a long transaction": {[]string{"BEGIN", lockOwn}, []string{unlockOwn}},
		"by a commit":           {[]string{"BEGIN", "SELECT pg_advisory_xact_lock(42)"}, []string{"COMMIT"}},
	} {
		t.Run(name, func(t *testing.T) {
			conn := db.Connect(t)
			send(t, conn, test.lock...)
			w := watchOwn(t, db.DSN)
			w.wantPoll("while the holder is idle", true, false)
			send(t, conn, test.unlock...)
			w.wantPoll("after the unlock", false, true)
		})
	}
}

// Otherwise the history would call the last seconds of its term unknown.
func TestPollSeesAnIdleHolderOnlyUntilItSendsAStatement(t *testing.T) {
	db := pgtest.Database(t)
	conn := db.Connect(t)
	send(t, conn, lockOwn)
	w := watchOwn(t, db.DSN)
	lastSeen := func() time.Time { return w.Snapshot().Locks[0].Term.LastSeen }
	read := lastSeen()
	w.wantPoll("while the holder is idle", true, false)
	asked := lastSeen()
	w.budget.paidAt = time.Now().Add(time.Minute)
	send(t, conn, unlockOwn)
	if w.wantPoll("without time for a reading", true, false); !asked.After(read) || !lastSeen().Equal(asked) {
		t.Errorf("last seen at %v, then at %v, and after the unlock at %v", read, asked, lastSeen())
	}
}

// The server notes when a message begins and ends, but nothing in between.
func TestNextPollSeesAnUnlockInAStatementThatStillRuns(t *testing.T) {
	db := pgtest.Database(t)
	conn, gates := db.Connect(t), db.Connect(t)
	awaitGate := func(gate int) {
		pgtest.Eventually(t, 30*time.Second, "the holder waits", func() (waits bool, _ string) {
			err := gates.QueryRow(t.Context(), "SELECT true FROM pg_locks WHERE pid = $1 AND objid = $2 AND NOT granted",
				conn.PgConn().PID(), gate).Scan(&waits)
			return waits, fmt.Sprint(err)
		})
	}
	send(t, gates, "SELECT pg_advisory_lock(1), pg_advisory_lock(2)")
	running := conn.PgConn().Exec(t.Context(),
		lockOwn+"; SELECT pg_advisory_lock(1); "+unlockOwn+"; SELECT pg_advisory_lock(2)")
	awaitGate(1)
	w := watchOwn(t, db.DSN)
	send(t, gates, "SELECT pg_advisory_unlock(1)")
	awaitGate(2)
	w.wantPoll("after the unlock", false, true)
	unlockAll(t, gates)
	if err := running.Close(); err != nil {
		t.Fatal(err)
	}
}

// The server reads the locks first and the sessions later. An unlock in between leaves a holder that looks idle.
func TestHolderThatSentAStatementDuringAReadingIsReadAgain(t *testing.T) {
	db := pgtest.Database(t)
	conn, stall := db.Connect(t), db.Connect(t)
	send(t, conn, lockOwn)
	w := watchOwn(t, db.DSN)
	send(t, conn, "SELECT 2")
	send(t, stall, "BEGIN; LOCK pg_locks")
	var polling sync.WaitGroup
	polling.Go(func() { _ = w.Watcher.poll(t.Context()) })
	pgtest.Eventually(t, 30*time.Second, "the reading has begun", func() (waits bool, _ string) {
		err := conn.QueryRow(t.Context(), `SELECT true FROM pg_stat_activity WHERE datname = current_database()
			AND wait_event = 'relation'`).Scan(&waits)
		return waits, fmt.Sprint(err)
	})
	send(t, stall, "COMMIT")
	polling.Wait()
	w.refill()
	w.wantPoll("next poll", true, true)
	w.refill()
	w.wantPoll("while the holder is idle", true, false)
}

func TestBusyHolderLeadsWhileTheBudgetDelaysReadings(t *testing.T) {
	db := pgtest.Database(t)
	conn := db.Connect(t)
	send(t, conn, "CREATE TABLE orders ()", lockOwn)
	w := watchOwn(t, db.DSN)
	for _, hasTime := range []bool{true, true, false, false, true, false} {
		if w.refill(); !hasTime {
			w.budget.paidAt = time.Now().Add(time.Minute)
		}
		send(t, conn, "SELECT FROM orders")
		w.wantPoll("after a statement", true, hasTime)
		s := w.Snapshot()
		if lock := s.Locks[0]; s.Err != nil || s.Interval != w.cfg.PollInterval || lock.Verdict != VerdictLeads ||
			!lock.SeenAt.Equal(s.At) || lock.Terms != 1 || lock.Unknown+lock.Leaderless != 0 {
			t.Errorf("%+v, want one unbroken term", s)
		}
	}
	send(t, conn, unlockOwn)
	w.wantPoll("after the unlock", true, false)
	w.wantPoll("without another statement", true, false)
	w.refill()
	w.wantPoll("as soon as the budget allows it", false, true)
}

// The answer would only lead to the reading. A holder that sends a statement now and then causes no other reading.
func TestBusyHolderIsReadWithoutAQuestion(t *testing.T) {
	db := pgtest.Database(t)
	conn := db.Connect(t)
	send(t, conn, lockOwn)
	w := watchOwn(t, db.DSN)
	const (
		sends = "x.xx.xxxxx..x."
		asks  = "xxxxxxxx...xxx"
		reads = "x.xx.xxxxxx.x."
		asked = "SELECT concat(sum(generic_plans)) FROM pg_prepared_statements WHERE NOT from_sql"
	)
	for i := range sends {
		if w.refill(); sends[i] == 'x' {
			send(t, conn, "SELECT 2")
		}
		before := w.inSession(asked)
		w.wantPoll(fmt.Sprint("poll ", i), true, reads[i] == 'x')
		if hasAsked := w.inSession(asked) != before; hasAsked != (asks[i] == 'x') {
			t.Errorf("poll %d: asked %v", i, hasAsked)
		}
	}
}

func TestHiddenUnlockShowsAtTheNextRegularReading(t *testing.T) {
	db := pgtest.Database(t)
	role, admin := db.Name+"_plain", db.Connect(t)
	send(t, admin, "CREATE ROLE "+role+" LOGIN")
	t.Cleanup(func() { _, _ = admin.Exec(context.Background(), "DROP ROLE "+role) })
	for name, test := range map[string]struct{ dsn, tracking string }{
		"plain role":       {strings.Replace(db.DSN, "postgres@", role+"@", 1), "on"},
		"track_activities": {db.DSN, "off"},
	} {
		t.Run(name, func(t *testing.T) {
			conn := db.Connect(t)
			send(t, conn, "SET track_activities = "+test.tracking, lockOwn)
			w := watchOwn(t, test.dsn)
			send(t, conn, unlockOwn)
			w.wantPoll("after the unlock", true, false)
			w.budget.readAt = time.Now().Add(-rereadAfter)
			w.wantPoll("15 seconds later", false, true)
		})
	}
}

// Behind a pooler, the leader's check is another statement, and its session outlives the term.
func TestChecksOfALeaderCauseNoReadings(t *testing.T) {
	db := pgtest.Database(t)
	bouncer, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: db.Server, Mode: "session"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = bouncer.Close() })
	for name, dsn := range map[string]string{"direct": db.DSN, "pooler": bouncer.DSN(db.Name)} {
		t.Run(name, func(t *testing.T) {
			stop := elect(t, dsn)
			watchers := map[string]manual{
				"same database": newManual(t, db.DSN), "other database": newManual(t, db.Server.DSN("postgres"), db.Name),
			}
			for where, w := range watchers {
				w.wantPoll(where, true, true)
				seen := make(map[time.Time]bool)
				pgtest.Eventually(t, 30*time.Second, "two checks", func() (bool, string) {
					w.refill()
					w.budget.readAt = time.Now() // no regular reading, however slow this machine is
					w.wantPoll(where, true, false)
					seen[w.conn.questions[0].status.lastStatement] = true
					return len(seen) > 2, fmt.Sprint(seen)
				})
			}
			stop()
			for where, w := range watchers {
				w.wantPoll(where+", after the term", false, true)
			}
		})
	}
}

// elect runs an elector, and returns when it leads.
func elect(t *testing.T, dsn string) (stop func()) {
	t.Helper()
	elector, stop := startElector(t, dsn, 400*time.Millisecond)
	awaitLeader(t, elector)
	return stop
}

func awaitLeader(t *testing.T, elector *leader.Elector) {
	t.Helper()
	pgtest.Eventually(t, 30*time.Second, "the replica leads", func() (bool, string) { return elector.IsLeader(), "" })
}

func startElector(t *testing.T, dsn string, checkInterval time.Duration) (_ *leader.Elector, stop func()) {
	t.Helper()
	pool, err := pgxpool.New(t.Context(), dsn)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	elector, err := leader.New(leader.Config{
		Pool: pool, CheckInterval: checkInterval, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = elector.Run(ctx) })
	t.Cleanup(running.Wait)
	return elector, func() {
		cancel()
		running.Wait()
	}
}
