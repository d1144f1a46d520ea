package lockwatch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/safesql"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// failing returns a watcher whose connections always fail.
func failing(t *testing.T) *Watcher {
	t.Helper()
	w, err := New(Config{
		Locks:      []Lock{{Name: "l", Key: lockkey.BackgroundLeader()}},
		ConnConfig: func() (*pgx.ConnConfig, error) { return nil, errors.New("no") },
		Logger:     slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func TestFailedPollChangesNeitherOldSnapshotNorLastSuccess(t *testing.T) {
	w := failing(t)
	before := w.Snapshot()
	after, _ := w.Poll(t.Context())
	if before.Failures[reasonConnect] != 0 || after.Failures[reasonConnect] != 1 || !after.LastSuccess.IsZero() {
		t.Errorf("before %v, after %v, last success %v", before.Failures, after.Failures, after.LastSuccess)
	}
}

func TestCancelledPollIsNotAFailure(t *testing.T) {
	w := failing(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if s, err := w.Poll(ctx); !errors.Is(err, context.Canceled) || s.Failures[reasonConnect] != 0 || !s.At.IsZero() {
		t.Errorf("%v, %+v", err, s)
	}
}

func TestStatementsAreReadOnlyAndHaveATimeout(t *testing.T) {
	conn := pgtest.Database(t).Connect(t).PgConn()
	settings := failing(t).cfg.settings()
	result, err := safesql.Query(t.Context(), conn, settings+"SELECT current_setting('statement_timeout')")
	if err != nil || string(result.Rows[0][0]) != "5s" {
		t.Errorf("statement_timeout %q, %v", result.Rows, err)
	}
	if _, err := safesql.Query(t.Context(), conn, settings+"CREATE TABLE t ()"); err == nil {
		t.Error("a statement can write")
	}
}

func TestPollReplacesAConnectionThatReceivedTooMuch(t *testing.T) {
	db := pgtest.Database(t)
	w := failing(t)
	w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(db.DSN) }
	defer w.disconnect()
	if err := w.poll(t.Context()); err != nil {
		t.Fatal(err)
	}
	first := w.conn
	almostAll := fmt.Sprintf("SELECT repeat('x', %d) FROM generate_series(1, 64)", maxReceived/64-200)
	if _, err := safesql.Query(t.Context(), first.PgConn, almostAll); err != nil {
		t.Fatal(err)
	}
	for i := 0; w.conn == first; i++ {
		if err := w.poll(t.Context()); err != nil || i == 100 {
			t.Fatalf("poll %d: %v", i, err)
		}
	}
}

func TestReasonOfEachFailure(t *testing.T) {
	for code, want := range map[string]string{
		"28P01": reasonAuth, "28000": reasonAuth, "42501": reasonPermission, "57014": reasonTimeout,
		"57P01": reasonConnect, "57P03": reasonConnect, "08006": reasonConnect, "XX000": reasonQuery, "42P01": reasonQuery,
	} {
		if got := reasonOf(&pgconn.PgError{Code: code}); got != want {
			t.Errorf("SQLSTATE %s: %s, want %s", code, got, want)
		}
	}
	connecting := &connectError{&pgconn.PgError{Code: "53300"}}
	if got := reasonOf(connecting); got != reasonConnect {
		t.Errorf("too many clients: %s, want connect", got)
	}
	if got := reasonOf(&connectError{context.DeadlineExceeded}); got != reasonTimeout {
		t.Errorf("a connect that took too long: %s, want timeout", got)
	}
}

// pollAt returns the timing of a poll that takes no time, with a poll interval of a second.
func pollAt(at time.Time) pollTiming { return pollTiming{at, at, 3 * time.Second} }

// of returns the result of a poll. The connection uses the database, and holder holds the background leader's lock.
func of(datname string, serverNow time.Time, holder *Holder) pollResult {
	o := observation{holder: holder}
	if holder != nil {
		o.holders = 1
	}
	return pollResult{serverNow: serverNow, databases: map[string]databaseResult{
		datname: {datname: datname, isCurrent: true, locks: map[lockkey.Key]observation{lockkey.BackgroundLeader(): o}},
	}}
}

// If the process was paused, the time is neither unheld nor part of a handover.
func TestTimeWithoutPollsIsNotCounted(t *testing.T) {
	w := failing(t)
	begin := time.Now()
	see := func(offset time.Duration, holder *Holder) {
		w.locks.update(of("db", begin.Add(offset), holder), true, pollAt(begin.Add(offset)))
	}
	see(0, nil)
	see(time.Hour, nil)
	see(time.Hour+time.Second, &Holder{PID: 1})
	see(2*time.Hour, &Holder{PID: 2})
	if got := w.locks.states()[0]; got.Unheld != time.Second || got.Handover.Count != 0 || got.Terms != 2 {
		t.Errorf("unheld %v, %d handovers, %d terms; want 1s, 0, 2", got.Unheld, got.Handover.Count, got.Terms)
	}
}

// The connection string can change, because it is read for each connection.
func TestNewDatabaseStartsWithNewCounters(t *testing.T) {
	w := failing(t)
	begin := time.Now()
	w.locks.update(of("a", begin, &Holder{PID: 1}), true, pollAt(begin))
	w.locks.update(of("b", begin, nil), true, pollAt(begin.Add(time.Second)))
	got := w.locks.states()
	if len(got) != 1 || got[0].Datname != "b" || got[0].Terms != 0 || got[0].Unheld != 0 {
		t.Errorf("%+v, want new counters of b alone", got)
	}
}

// The interval changes after one slow poll. The log waits for three.
func TestIntervalKeepsToTheDutyCycle(t *testing.T) {
	var log strings.Builder
	d := &transitionLog{logger: slog.New(slog.NewTextHandler(&log, nil))}
	p := newBudget(Config{}.withDefaults())
	require := func(spent, want time.Duration, lines int) {
		t.Helper()
		p.spend(time.Now(), spent)
		d.logBudget(p)
		if got := p.interval(); got != want {
			t.Errorf("after a statement of %v: %v between polls, want %v", spent, got, want)
		}
		if got := strings.Count(log.String(), "\n"); got != lines {
			t.Errorf("%d lines, want %d:\n%s", got, lines, log.String())
		}
	}
	require(time.Millisecond, time.Second, 0)
	require(20*time.Millisecond, time.Second, 0)
	require(170*time.Millisecond, 8500*time.Millisecond, 0)
	require(time.Millisecond, time.Second, 0) // one slow poll is not logged
	for range 2 {
		require(170*time.Millisecond, 8500*time.Millisecond, 0)
	}
	require(200*time.Millisecond, 10*time.Second, 1)
	require(300*time.Millisecond, 15*time.Second, 1)
	for range 2 {
		require(time.Millisecond, time.Second, 1)
	}
	require(time.Millisecond, time.Second, 2)
	for _, test := range []struct{ took, reported, want time.Duration }{
		{110 * time.Millisecond, 100 * time.Millisecond, 5500 * time.Millisecond}, // the time after the last row counts
		// but only a part of the time on a slow network
		{time.Second, 100 * time.Millisecond, 6250 * time.Millisecond},
	} {
		cost := costOf(pollResult{queryTime: test.reported, locks: 100_000}, test.took)
		if p.spend(time.Now(), cost); p.interval() != test.want {
			t.Errorf("a poll of %v, of which the server reports %v: %v between polls, want %v",
				test.took, test.reported, p.interval(), test.want)
		}
	}
	for _, want := range []string{
		"level=WARN msg=\"polling less often", "statement=200ms interval=10s",
		"level=INFO msg=\"polling at the configured interval again\" interval=1s",
	} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("no %s in\n%s", want, log.String())
		}
	}
}

// If a poll takes longer than the interval, its duration counts as the interval.
func TestHolderIsUnknownAfterThreeIntervalsWithoutAPoll(t *testing.T) {
	at := time.Now()
	for took, limit := range map[time.Duration]time.Duration{0: 3 * time.Second, 4 * time.Second: 12 * time.Second} {
		term := &Term{Holder: Holder{PID: 7}}
		s := Snapshot{
			At: at, Interval: time.Second, lastPollTime: took, validity: time.Hour,
			Locks: []LockState{{Known: true, SeenAt: at, Holders: 1, Term: term, Terms: 5}},
		}
		if in := s.at(at.Add(limit)); in.Err != nil || in.Locks[0].Holder() == nil {
			t.Errorf("polls of %v: unknown after %v", took, limit)
		}
		late := s.at(at.Add(limit + 1))
		if want := (LockState{Term: term, Terms: 5}); late.Err == nil || late.Locks[0].Holder() != nil ||
			late.Locks[0].Holders != 0 ||
			late.Locks[0].Terms != 5 {
			t.Errorf("polls of %v: %+v after %v, want %+v", took, late, limit, want)
		}
		if !s.Locks[0].Known {
			t.Error("the older snapshot changed")
		}
	}
}
