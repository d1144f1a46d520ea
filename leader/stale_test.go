package leader_test

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R21: A new term is stale three intervals after the statement was sent that began it.
func TestNewTermIsStaleThreeIntervalsAfterItsFirstStatement(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host, resume := server.Client("stuck"), make(chan struct{})
		pool := host.Pool(t)
		if err := pool.Ping(t.Context()); err != nil {
			t.Fatal(err)
		}
		host.Delay(interval / 4)
		a := newReplica(t, pool, interval, blockWhenLeading(t, resume)).run(t)
		timeUntil(time.Now(), a.IsLeader)
		statements := server.Statements()
		begin := statements[len(statements)-1].At
		if ended := timeUntil(begin, func() bool { return !a.IsLeader() }); ended != 3*interval {
			t.Errorf("the term ended after %v, want 3 intervals", ended)
		}
		close(resume)
	})
}

// runStuck runs a replica whose Run blocks in the Logger as soon as the replica leads.
func runStuck(t *testing.T, server *leadertest.Server) (r *replica, resume func()) {
	t.Helper()
	released := make(chan struct{})
	r = newReplica(t, server.Client("stuck").Pool(t), interval, blockWhenLeading(t, released))
	return r.run(t), func() { close(released) }
}

// blockWhenLeading makes the Logger block when a term begins, until the channel closes.
func blockWhenLeading(t *testing.T, released <-chan struct{}) func(*leader.Config) {
	t.Helper()
	return func(c *leader.Config) {
		handler, ok := c.Logger.Handler().(*logtest.Lines)
		if !ok {
			t.Fatal("unexpected type of log handler")
		}
		c.Logger = slog.New(hookLogger{Lines: handler, on: "acquired", do: func() { <-released }})
	}
}

// R21: If Run is stuck, the term ends after three intervals. That is one interval before the server releases the lock,
// so no other replica leads yet. When Run continues, the replica is a standby.
func TestTermEndsAfterThreeIntervalsWithoutCheck(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		begin := time.Now()
		a, resume := runStuck(t, server)
		synctest.Wait()
		a.requireLeader(t)
		ctx, cancel, _ := a.Term(t.Context())
		defer cancel()
		b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		ended := timeUntil(begin, func() bool { return ctx.Err() != nil })
		if ended < 3*interval || ended > 3*interval+time.Millisecond ||
			!errors.Is(context.Cause(ctx), leader.ErrLeadershipLost) {
			t.Errorf("the term's context ended after %v with cause %v, want 3 intervals and ErrLeadershipLost", ended,
				context.Cause(ctx))
		}
		a.requireStandby(t)
		if ran, _ := a.Do(t.Context(), func(context.Context) error { return nil }); ran {
			t.Error("Do ran after the term was stale")
		}
		if _, leave, leads := a.Term(t.Context()); leads {
			leave()
			t.Error("Term returned true after the term was stale")
		}
		requireHolder(t, server, "stuck")
		led := timeUntil(begin, b.IsLeader)
		if led < 4*interval || led > 5*interval {
			t.Errorf("the next replica led after %v, want between 4 and 5 intervals", led)
		}
		resume()
		synctest.Wait()
		a.requireStandby(t)
		if got := a.logs.With("WARN background leader lock lost"); len(got) != 1 {
			t.Errorf("log: %q", a.logs.With(""))
		}
		b.requireLeader(t)
	})
}

// R21: A stale term does not resume, even if the session still holds the lock.
func TestStaleTermDoesNotResume(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a, resume := runStuck(t, server)
		time.Sleep(3*interval + interval/2)
		requireHolder(t, server, "stuck")
		resume()
		synctest.Wait()
		a.requireStandby(t)
		requireHolder(t, server, "nobody")
		if got := a.logs.With("no good check within 3 check intervals (15s)"); len(got) != 1 {
			t.Errorf("log: %q", a.logs.With(""))
		}
		synctest.Sleep(interval)
		a.requireLeader(t)
	})
}

// R21: Slow checks do not make a term stale.
func TestSlowChecksDoNotEndTerm(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host := server.Client("a")
		a := newReplica(t, host.Pool(t), interval).run(t)
		synctest.Wait()
		host.Delay(interval - time.Millisecond)
		for range 100 {
			time.Sleep(interval)
			a.requireLeader(t)
		}
		if got := a.logs.With("acquired"); len(got) != 1 {
			t.Errorf("%d terms, want 1", len(got))
		}
	})
}

// R21: A term is stale three intervals after its last good check was sent. Its contexts end then, even if nobody calls
// the elector.
func TestTermIsStaleThreeIntervalsAfterLastCheck(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host, resume := server.Client("stuck"), make(chan struct{})
		var hasConnected atomic.Bool
		a := newReplica(t, host.Pool(t, func(c *pgxpool.Config) {
			c.BeforeConnect = func(context.Context, *pgx.ConnConfig) error {
				if hasConnected.Swap(true) {
					return errors.New("no token")
				}
				return nil
			}
		}), interval, func(c *leader.Config) { // blocks Run after the third check
			c.Logger = slog.New(hookLogger{Lines: &logtest.Lines{}, on: "cannot check where", do: func() { <-resume }})
		}).run(t)
		begin := time.Now().Add(2 * interval)
		synctest.Wait()
		host.Delay(interval / 2)
		ctx, cancel, _ := a.Term(t.Context())
		defer cancel()
		ended := timeUntil(begin, func() bool { return ctx.Err() != nil })
		if ended < 4*interval || ended > 4*interval+time.Millisecond {
			t.Errorf("the term's context ended after %v, want 4 intervals", ended)
		}
		a.requireStandby(t)
		close(resume)
	})
}
