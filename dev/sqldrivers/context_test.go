package sqldrivers_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
)

// R46: The end of the context stops the wait for a connection, and the function is not called afterwards.
func TestEndOfContextStopsTheWaitForAConnection(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		s.db.SetMaxOpenConns(1)
		for _, isFreedInTime := range []bool{false, true} {
			busy, err := s.db.Conn(t.Context())
			must(t, err)

			waits := s.db.Stats().WaitCount
			ctx, cancel := context.WithCancel(s.term)
			returned := make(chan error)
			go func() {
				returned <- leader.BeginFuncSQL(ctx, s.db, nil, func(*sql.Tx) error {
					t.Error("the function was called")
					return nil
				})
			}()
			s.awaitThat("it waits", func() bool { return s.db.Stats().WaitCount > waits })

			cancel()
			if isFreedInTime {
				_ = busy.Close()
			}
			if err := <-returned; !errors.Is(err, context.Canceled) {
				t.Errorf("got %v, want a cancellation", err)
			}
			_ = busy.Close()
			s.requireCommits(0)
		}
	})
}

// R46: A process that exits during a cancel request can crash PgBouncer.
func TestNoCancelRequestIsSentBetweenStatements(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		s.proxy.Record()
		for range 30 {
			var ended time.Time
			ctx, cancel := context.WithCancel(s.term)
			err := s.update(ctx, func(*sql.Tx) error {
				ended = time.Now()
				cancel()
				return ctx.Err()
			})
			cancel()
			if !errors.Is(err, context.Canceled) {
				t.Fatalf("got %v, want a cancellation", err)
			}
			if time.Since(ended) >= time.Second {
				t.Skip("the machine is so busy that a rollback was given up")
			}
		}
		s.requireCommits(0)

		must(t, s.db.Close())
		s.awaitThat("all connections are closed", func() bool { return s.proxy.Clients() == 0 })
		if s.hasSentCancelRequest() {
			t.Error("the driver has sent a cancel request")
		}
	})
}

// R46: The library's own statements get a second to end, in which they cause no cancel request either.
func TestNoCancelRequestIsSentForTheMarkOrTheGuard(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		s.proxy.Record()
		s.proxy.Delay(150 * time.Millisecond)
		s.db.SetMaxIdleConns(0) // pgx sends the text of a statement only once on each connection.

		for _, ofStatement := range []string{"show transaction_isolation", "pg_postmaster_start_time", "idle_in_trans"} {
			before := len(s.proxy.Sent())
			cancel, result := s.start(nil)
			s.awaitThat("it is sent", func() bool { return bytes.Contains(s.proxy.Sent()[before:], []byte(ofStatement)) })

			ended := time.Now()
			cancel()
			if err := result(); err == nil || time.Since(ended) >= time.Second {
				t.Skip("the machine is so busy that the context has ended too late, or that a rollback was given up")
			}
		}

		must(t, s.db.Close())
		s.awaitThat("all connections are closed", func() bool { return s.proxy.Clients() == 0 })
		if s.hasSentCancelRequest() {
			t.Error("the driver has sent a cancel request")
		}
	})
}

// R46: A statement is cancelled, and the call returns only when the server has answered that request.
func TestCancelRequestForAStatementIsAwaited(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		const answerTakes = 300 * time.Millisecond
		s.closeGate("IMMEDIATE")
		cancel, result := s.start(nil)
		s.await(gateIsUsed)

		s.proxy.Delay(answerTakes)
		ended := time.Now()
		cancel()
		if err := result(); !errors.Is(err, context.Canceled) || time.Since(ended) < answerTakes {
			t.Errorf("got %v after %v, want a cancellation after the answer", err, time.Since(ended))
		}
		s.requireCommits(0)
	})
}

// R46: The commit goes on for longer than any grace after the end of its context.
func TestSlowCommitIsNotCancelled(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		open := s.closeGate("DEFERRED")
		s.proxy.Record()
		cancel, result := s.start(nil)
		s.await(gateIsUsed)

		cancel()
		s.execute("SELECT pg_sleep(2.5)")
		open()
		if err := result(); err != nil || s.hasSentCancelRequest() {
			t.Errorf("got %v; a cancel request was sent: %v", err, s.hasSentCancelRequest())
		}
		s.requireCommits(1)
	})
}

// R46: Whenever the context ends, nil means committed, and an error means rolled back.
func TestContextThatEndsAtARandomMoment(t *testing.T) {
	withEachDriver(t, func(t *testing.T, s *service) {
		var committed, failed int
		limit := time.Millisecond

		for committed < 100 || failed < 100 {
			ctx, cancel := context.WithTimeout(s.term, rand.N(limit))
			err := s.update(ctx, nil)
			cancel()

			// The limit follows the time that a transaction takes on this machine.
			switch {
			case err == nil:
				committed++
				limit -= limit / 10
			case errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, leader.ErrCommitUnknown):
				failed++
				limit += limit / 10
			default:
				t.Fatalf("got %v, want the context's cause", err)
			}

			if got := s.commits(); got != committed {
				t.Fatalf("%d transactions have committed, but %d have returned nil; the last error: %v", got, committed, err)
			}
		}
		s.requireCommits(committed)
	})
}
