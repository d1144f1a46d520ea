package sqldrivers_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
)

const byDefault = "&default_transaction_isolation="

// R46: A leader that is frozen neither notices the end of its term nor rolls back.
func TestNextLeaderEndsTheTransactionOfAFrozenOne(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		for round, c := range []struct {
			parameters string
			options    *sql.TxOptions
		}{
			{},
			{options: &sql.TxOptions{}},
			{parameters: byDefault + "read%20uncommitted"},
			{options: &sql.TxOptions{Isolation: sql.LevelReadUncommitted}},
			{parameters: byDefault + "serializable", options: &sql.TxOptions{Isolation: sql.LevelReadCommitted}},
		} {
			s.db = s.open(s.database.DSN + c.parameters)
			frozen := context.WithoutCancel(s.term)

			err := leader.BeginFuncSQL(frozen, s.db, c.options, func(tx *sql.Tx) error {
				_, err := tx.ExecContext(frozen, updateRow)
				must(t, err)

				must(t, s.elector.StepDown(t.Context(), time.Hour))
				s.elect()
				s.await(rowIsFree)
				must(t, s.update(s.term, nil))
				return nil
			})
			requireText(t, err, guardFailed+fmt.Sprint(errors.Unwrap(err)))
			s.requireCommits(round + 1)
		}
	})
}

// R46: The next leader must not end a session that is about to serve a request. A function that hangs cannot keep the
// lock, as the test above shows.
func TestLockIsReleasedAfterTheRollback(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		const waitsAtMost = 250 * time.Millisecond
		isWorking := make(chan struct{})
		_, result := s.start(func(*sql.Tx) error {
			close(isWorking)
			<-s.term.Done()
			return nil
		})
		<-isWorking
		s.proxy.Delay(100 * time.Millisecond)

		began := time.Now()
		must(t, s.elector.StepDown(t.Context(), time.Hour))
		if inUse := s.db.Stats().InUse; inUse > 0 && time.Since(began) < waitsAtMost {
			t.Error("the lock was released before the rollback had ended")
		}

		_ = result()
		s.requireCommits(0)
		for call := range termctx.From(s.term).SQLCalls.Range {
			t.Errorf("the elector still remembers %v", call)
		}
	})
}

// R46: The function of a replaced leader takes no lock that the next leader has already looked for.
func TestReplacedLeaderDoesNotCallItsFunction(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		replaced := context.WithoutCancel(s.term)
		must(t, s.elector.StepDown(t.Context(), time.Hour))
		s.elect()

		err := leader.BeginFuncSQL(replaced, s.db, nil, func(*sql.Tx) error { return errors.New("it was called") })
		requireText(t, err, guardFailed+"leader: leadership lost")
		s.requireCommits(0)
	})
}

// R46: A leader that stalls between its guard and its commit loses its session, and pgx's driver tells that.
func TestServerDoesNotWaitLongForTheCommit(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		impatient := *termctx.From(s.term)
		fourIntervals := fmt.Sprintf("'%d'", 4*maxWait.Milliseconds())
		impatient.LastGuard = strings.Replace(impatient.LastGuard, fourIntervals, "'1'", 1)

		err := s.update(termctx.With(s.term, &impatient), func(*sql.Tx) error {
			s.proxy.Delay(time.Second)
			return nil
		})

		// The end of the connection can overtake the server's reason.
		if err == nil || errors.Is(err, leader.ErrCommitUnknown) == (sqlState(err) == "25P03") {
			t.Errorf("got %v, want either the timeout or ErrCommitUnknown", err)
		}
		s.requireCommits(0)
	})
}

// R46: At a higher level, the snapshot is still to be taken when the function begins.
func TestNoQueryPrecedesALockAboveReadCommitted(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		for _, c := range []struct {
			parameters string
			options    *sql.TxOptions
		}{
			{options: &sql.TxOptions{Isolation: sql.LevelRepeatableRead}},
			{options: &sql.TxOptions{Isolation: sql.LevelSerializable}},
			{parameters: byDefault + "repeatable%20read"},
			{parameters: byDefault + "serializable", options: &sql.TxOptions{ReadOnly: true}},
		} {
			var got int
			must(t, leader.BeginFuncSQL(s.term, s.open(s.database.DSN+c.parameters), c.options, func(tx *sql.Tx) error {
				s.execute(updateRow)
				_, err := tx.ExecContext(s.term, "LOCK work IN SHARE MODE")
				must(t, err)
				return tx.QueryRowContext(s.term, "SELECT n FROM work").Scan(&got)
			}))
			if want := s.commits(); got != want {
				t.Errorf("%+v: the function has read %d, want %d", c, got, want)
			}
		}
	})
}

// R46: Only a statement that the mark has made fail gets a hint, and it works once the hint is followed.
func TestSetTransaction(t *testing.T) {
	const (
		because   = ": BeginFuncSQL sends a query before your function, unless the level is above read committed: "
		levelHint = because + "pass the isolation level in its options, which for DEFERRABLE is serializable"
		writeHint = because + "pass it no ReadOnly option, and a sql.DB with default_transaction_read_only=off"
	)
	serializable := &sql.TxOptions{Isolation: sql.LevelSerializable}

	withEachDriver(t, func(t *testing.T, s *service) {
		for _, c := range []struct {
			statement string
			options   *sql.TxOptions
			fails     bool
			hint      string
		}{
			{"SET TRANSACTION ISOLATION LEVEL SERIALIZABLE", nil, true, levelHint},
			{"SET LOCAL transaction_isolation = 'repeatable read'", nil, true, levelHint},
			{"SET TRANSACTION DEFERRABLE", nil, true, levelHint},
			{"SET TRANSACTION ISOLATION LEVEL SERIALIZABLE READ ONLY DEFERRABLE", serializable, false, ""},
			{"SET TRANSACTION READ WRITE", &sql.TxOptions{ReadOnly: true}, true, writeHint},
			{"SET TRANSACTION READ WRITE", nil, false, ""},
			{"SET TRANSACTION ISOLATION LEVEL READ COMMITTED READ ONLY", nil, false, ""},
			{"SELECT 1; SET TRANSACTION DEFERRABLE", serializable, true, ""},
			{"VACUUM work", nil, true, ""},
		} {
			var ofServer error
			err := leader.BeginFuncSQL(s.term, s.db, c.options, func(tx *sql.Tx) error {
				_, ofServer = tx.ExecContext(s.term, c.statement)
				return ofServer
			})
			if (sqlState(err) == "25001") != c.fails || fmt.Sprint(err) != fmt.Sprint(ofServer)+c.hint {
				t.Errorf("%s: got %v", c.statement, err)
			}
		}
	})
}

// R46: A function may fail because the elector's pool is closed. Its mark must not keep the leader from yielding.
func TestOnlyTheGuardShowsThatTheReplicaWorks(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		passed := termctx.From(s.term).Passed
		must(t, s.update(s.term, func(*sql.Tx) error {
			if passed.Load() {
				t.Error("the mark counts as a success")
			}
			return nil
		}))
		if !passed.Load() {
			t.Error("the guard does not count as a success")
		}
	})
}
