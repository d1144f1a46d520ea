package sqldrivers_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
)

// R46: The server refuses the transaction of a replica that has not noticed the end of its term.
func TestOnlyTheLeaderCommits(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		ctx := context.WithoutCancel(s.term)
		must(t, s.update(ctx, nil))

		err := s.update(ctx, func(*sql.Tx) error {
			must(t, s.elector.StepDown(t.Context(), time.Hour))
			s.await(`SELECT count(*) = 0 FROM pg_locks JOIN pg_database ON oid = database
				WHERE locktype = 'advisory' AND mode = 'ExclusiveLock' AND datname = current_database()`)
			return nil
		})
		if !errors.Is(err, leader.ErrLeadershipLost) {
			t.Errorf("got %v, want ErrLeadershipLost", err)
		}
		s.requireCommits(1)
	})
}

func TestOptionsReachTheServer(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		var level string
		must(t, leader.BeginFuncSQL(s.term, s.db, &sql.TxOptions{Isolation: sql.LevelSerializable}, func(tx *sql.Tx) error {
			return tx.QueryRowContext(s.term, "SHOW transaction_isolation").Scan(&level)
		}))
		if level != "serializable" {
			t.Errorf("the isolation level is %s", level)
		}
	})
}

// R46: Each way out of the function rolls back, and leaves a connection that works.
func TestFunctionThatFailsRollsBack(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		s.db.SetMaxOpenConns(1)
		errWork := errors.New("no tax rate")

		if err := s.update(s.term, func(*sql.Tx) error { return errWork }); !errors.Is(err, errWork) {
			t.Errorf("got %v, want the function's error", err)
		}
		s.requireCommits(0)

		for name, leave := range map[string]func(){"panic": func() { panic(errWork) }, "Goexit": runtime.Goexit} {
			recovered := make(chan any)
			go func() {
				defer func() { recovered <- recover() }()
				t.Error("it has returned ", s.update(s.term, func(*sql.Tx) error { leave(); return nil }))
			}()
			if value := <-recovered; (value != nil) != (name == "panic") {
				t.Errorf("%s: recovered %v", name, value)
			}
			s.requireCommits(0)
		}

		must(t, s.update(s.term, nil))
		s.requireCommits(1)
	})
}

// R28: The error says that the function has ignored a failed statement.
func TestIgnoredErrorIsNamed(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		err := s.update(s.term, func(tx *sql.Tx) error {
			_, _ = tx.ExecContext(s.term, "SELECT 1 / 0")
			return nil
		})
		if strings.Count(fmt.Sprint(err), "its error was ignored") != 1 {
			t.Errorf("got %v", err)
		}
		s.requireCommits(0)
	})
}

// R46: The error says what to remove, also in a test with a fake elector, which has no guard.
func TestFunctionThatEndsItsTransactionFails(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		for _, term := range []context.Context{s.term, fakeTerm(t)} {
			for name, end := range map[string]func(*sql.Tx) error{"Commit": (*sql.Tx).Commit, "Rollback": (*sql.Tx).Rollback} {
				err := s.update(term, end)
				if !strings.Contains(fmt.Sprint(err), "remove its calls") || errors.Is(err, leader.ErrCommitUnknown) {
					t.Errorf("%s: got %v", name, err)
				}
			}
		}
		s.requireCommits(2)

		unmarked := &sql.TxOptions{Isolation: sql.LevelRepeatableRead}
		for _, statement := range []string{"COMMIT", "ROLLBACK"} {
			err := s.updateWith(s.term, unmarked, func(tx *sql.Tx) error {
				_, err := tx.ExecContext(s.term, statement)
				must(t, err)
				return nil
			})
			if err == nil {
				t.Errorf("%s as SQL is no error", statement)
			}
		}
		must(t, s.update(s.term, nil))
		s.requireCommits(4)
	})
}

// R46: A function that hangs keeps neither its row nor its connection, and its nil is no success.
func TestFunctionThatHangsLosesItsTransaction(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		err := s.update(s.term, func(*sql.Tx) error {
			must(t, s.elector.StepDown(t.Context(), time.Hour))
			s.await(rowIsFree)
			s.awaitThat("the connection is free", func() bool { return s.db.Stats().InUse == 0 })
			return nil
		})
		if !errors.Is(err, leader.ErrLeadershipLost) || strings.Contains(err.Error(), "remove") {
			t.Errorf("got %v, want ErrLeadershipLost", err)
		}
		s.requireCommits(0)
	})
}
