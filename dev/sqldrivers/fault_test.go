package sqldrivers_test

import (
	"context"
	"database/sql"
	"errors"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

const endSessions = `SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity
	WHERE datname = current_database() AND application_name = 'service'`

// R46: All idle connections are dead, as after a restart of a pooler, and there are more than database/sql would try.
func TestDeadIdleConnectionsAreSkipped(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		const idle = 8
		s.db.SetMaxIdleConns(idle)

		for round, kill := range []func(){s.proxy.Sever, func() { s.execute(endSessions) }} {
			for range 2 { // pgx pings a connection at its second use, and then not for a second.
				var conns []*sql.Conn
				for range idle {
					conn, err := s.db.Conn(t.Context())
					must(t, err)
					conns = append(conns, conn)
				}
				for _, conn := range conns {
					must(t, conn.Close())
				}
			}

			kill()
			must(t, s.update(s.term, nil))
			s.requireCommits(round + 1)
		}
	})
}

// R46: The connection breaks during the commit. That commit is not cancelled, and so succeeds later.
func TestLostAnswerToTheCommitIsUnknown(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		open := s.closeGate("DEFERRED")
		_, result := s.start(nil)
		s.await(gateIsUsed)

		s.proxy.Sever()
		if err := result(); !errors.Is(err, leader.ErrCommitUnknown) {
			t.Errorf("got %v, want ErrCommitUnknown", err)
		}
		open()
		s.requireCommits(1)
	})
}

// R46: The end of a session says nothing about its commit, which may have waited only for a standby.
func TestCommitOfAnEndedSessionIsUnknown(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		s.closeGate("DEFERRED")
		_, result := s.start(nil)
		s.await(gateIsUsed)

		s.execute(endSessions)
		if err := result(); !errors.Is(err, leader.ErrCommitUnknown) {
			t.Errorf("got %v, want ErrCommitUnknown", err)
		}
	})
}

// R46: The server has answered, so the result is known. A statement can still be cancelled on that connection.
func TestRefusedCommitIsKnown(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		s.db.SetMaxOpenConns(1)
		s.execute("CREATE TABLE once (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
		err := s.update(s.term, func(tx *sql.Tx) error {
			_, err := tx.ExecContext(s.term, "INSERT INTO once VALUES (1), (1)")
			must(t, err)
			return nil
		})
		var server interface{ SQLState() string }
		if !errors.As(err, &server) || server.SQLState() != "23505" || errors.Is(err, leader.ErrCommitUnknown) {
			t.Errorf("got %v, want only the unique violation", err)
		}

		s.closeGate("IMMEDIATE")
		cancel, result := s.start(nil)
		s.await(gateIsUsed)
		cancel()
		_ = result()
		s.requireCommits(0)
	})
}

// R46: With pgx's driver, the call returns while the server is frozen. With lib/pq, it returns after the thaw.
func TestFrozenServerCommitsNothingAfterTheContext(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{})

	for _, driver := range []string{pgxDriver, libPQ} {
		for _, hangsIn := range []string{"begin", "guard", "rollback"} {
			t.Run(driver+" in the "+hangsIn, func(t *testing.T) {
				s := newService(t, pgtest.On(t, server), driver)
				must(t, s.update(s.term, nil))

				frozen := make(chan struct{})
				freeze := func() {
					if err := server.Pause(); err != nil {
						t.Error(err)
					}
					close(frozen)
				}
				defer server.Resume()

				if hangsIn == "begin" {
					freeze()
				}
				s.proxy.Record()
				var sentBefore int
				cancel, result := s.start(func(*sql.Tx) error {
					sentBefore = len(s.proxy.Sent())
					freeze()
					if hangsIn == "rollback" {
						return errors.New("no tax rate")
					}
					return nil
				})
				<-frozen
				s.awaitThat("it waits for an answer", func() bool { return len(s.proxy.Sent()) > sentBefore })

				cancel()
				if driver == libPQ {
					s.awaitThat("the driver gives up", func() bool { return hangsIn == "begin" || s.hasSentCancelRequest() })
					must(t, server.Resume())
				}
				if err := result(); err == nil || hangsIn != "rollback" && !errors.Is(err, context.Canceled) {
					t.Errorf("got %v", err)
				}

				must(t, server.Resume())
				s.requireCommits(1)
				must(t, s.update(s.term, nil))
			})
		}
	}
}
