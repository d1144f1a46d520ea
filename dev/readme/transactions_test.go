package readme

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// transaction is a sample of docs/guard.md that deletes the expired sessions.
type transaction func(term context.Context, db *sql.DB) error

// The end of the term stops a transaction that has not reached its commit, and no other.
func TestTransactionsOfTheManualAtTheEndOfTheirTerm(t *testing.T) {
	t.Parallel()
	withGORM := func(term context.Context, db *sql.DB) error {
		orm, err := gorm.Open(postgres.New(postgres.Config{Conn: db}), &gorm.Config{DisableAutomaticPing: true})
		if err != nil {
			return err
		}
		return expireGORM(term, orm)
	}

	for name, sample := range map[string]transaction{"sql": expire, "GORM": withGORM} {
		t.Run(name+" stops its statement", sample.testStopsItsStatement)
		t.Run(name+" finishes its commit", sample.testFinishesItsCommit)
	}
}

func (sample transaction) testStopsItsStatement(t *testing.T) {
	term, db, stepDown := startTerm(t)
	gate := closeGate(t, db, "IMMEDIATE")

	result := sample.start(term, t, db)
	awaitWaiter(t, gate)
	stepDown()

	if err := result(); !errors.Is(err, context.Canceled) {
		t.Errorf("the sample returns %v, want a cancellation", err)
	}
}

// The commit outlasts the term, as it would with a slow synchronous standby.
func (sample transaction) testFinishesItsCommit(t *testing.T) {
	term, db, stepDown := startTerm(t)
	gate := closeGate(t, db, "DEFERRED")

	result := sample.start(term, t, db)
	awaitWaiter(t, gate)
	stepDown()
	if _, err := gate.ExecContext(t.Context(), `SELECT pg_advisory_unlock(7)`); err != nil {
		t.Fatal(err)
	}

	errSample := result()
	var sessions int
	err := gate.QueryRowContext(t.Context(), `SELECT count(*) FROM sessions`).Scan(&sessions)
	if err := errors.Join(errSample, err); err != nil || sessions != 0 {
		t.Errorf("%d sessions are left, want none; %v", sessions, err)
	}
}

// start runs the sample in the background, and returns a function that waits for its result.
func (sample transaction) start(term context.Context, t *testing.T, db *sql.DB) (result func() error) {
	returned := make(chan error, 1)
	go func() { returned <- sample(term, db) }()

	return func() error {
		t.Helper()
		pgtest.Eventually(t, time.Minute, "the sample returns", func() (bool, string) {
			return len(returned) > 0, "it hangs"
		})
		return <-returned
	}
}

// startTerm returns a term, and a database with one expired session. The function that it returns ends the term.
func startTerm(t *testing.T) (term context.Context, db *sql.DB, stepDown func()) {
	t.Helper()
	database := pgtest.Database(t)
	db, errOpen := sql.Open("pgx", database.DSN)
	elector, err := leader.New(leader.Config{Pool: database.Pool(t), Logger: slog.New(slog.DiscardHandler)})
	if err := errors.Join(errOpen, err); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = elector.Run(t.Context()) })
	t.Cleanup(func() {
		running.Wait()
		_ = db.Close()
	})

	_, errCreate := db.ExecContext(t.Context(), `CREATE TABLE sessions AS SELECT date '2000-01-01' AS expires`)
	term, cancel, err := elector.Wait(t.Context())
	if err := errors.Join(errCreate, err); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cancel)

	return term, db, func() {
		if err := elector.StepDown(t.Context(), time.Hour); err != nil {
			t.Fatal(err)
		}
		<-term.Done()
	}
}

// connect takes a connection from the pool until the test ends.
func connect(t *testing.T, db *sql.DB) *sql.Conn {
	t.Helper()
	conn, err := db.Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// closeGate returns a connection with the advisory lock 7, for which a trigger waits if a session is deleted. An
// IMMEDIATE trigger waits in the statement, and a DEFERRED one in the commit.
func closeGate(t *testing.T, db *sql.DB, timing string) *sql.Conn {
	t.Helper()
	gate := connect(t, db)
	_, err := gate.ExecContext(t.Context(), `SELECT pg_advisory_lock(7);
		CREATE FUNCTION pass_gate() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN PERFORM pg_advisory_xact_lock(7); RETURN NULL; END';
		CREATE CONSTRAINT TRIGGER gate AFTER DELETE ON sessions DEFERRABLE INITIALLY `+timing+`
			FOR EACH ROW EXECUTE FUNCTION pass_gate()`)
	if err != nil {
		t.Fatal(err)
	}
	return gate
}

func awaitWaiter(t *testing.T, gate *sql.Conn) {
	t.Helper()
	const query = `SELECT pid FROM pg_stat_activity WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid))`
	pgtest.Eventually(t, maxWait, "the sample waits at the gate", func() (bool, string) {
		err := gate.QueryRowContext(t.Context(), query).Scan(new(int))
		return err == nil, fmt.Sprint(err)
	})
}
