package leader_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R31: Each term begins with a primary check, however recent the last one is. A new Run also remembers the last fence.
func TestNextRunChecksThePrimaryAgainAndRemembersTheFence(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval)
		var fence uint64
		for run := range 2 {
			before := len(server.Statements())
			ctx, stop := context.WithCancel(t.Context())
			go a.Run(ctx)
			synctest.Wait()

			for what, text := range map[string]string{
				"primary check":              "'other server'",
				"request for a higher fence": fmt.Sprintf(", %d) | 1", fence+1),
			} {
				hasText := func(s leadertest.Statement) bool { return strings.Contains(s.SQL, text) }
				if !slices.ContainsFunc(server.Statements()[before:], hasText) {
					t.Errorf("run %d: no %s", run, what)
				}
			}

			a.requireLeader(t)
			fence, _ = a.Fence()
			stop()
			synctest.Wait()
		}
	})
}

// I6: If the last answer before a term is already stale, the term does not begin. The replica then gives the lock up.
func TestReplicaGivesUpALockWhoseTermCouldNotBegin(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		const interval = time.Second
		const delay = 7 * interval / 2 // stale after 3 intervals; the server ends the session after 4
		client := server.Client("a")
		pool := client.Pool(t, func(c *pgxpool.Config) {
			c.BeforeConnect = func(context.Context, *pgx.ConnConfig) error {
				if holder(server) == "a" { // the first primary check
					client.Delay(delay)
				}
				return nil
			}
		})
		a := newReplica(t, pool, interval).run(t)

		synctest.Sleep(3 * delay)

		a.requireStandby(t)
		requireHolder(t, server, "nobody")
		if lines := a.logs.With("lock acquired"); len(lines) != 0 {
			t.Errorf("a term began: %q", lines)
		}
		if len(a.logs.With("no good check within 3 check intervals")) != 1 {
			t.Errorf("want one line about the stale check, got %q", a.logs.With(""))
		}
	})
}
