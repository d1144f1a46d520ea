package poolqueue_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
)

// S9: The pool has room for one more connection, so two requests log in one after the other. If the server refuses
// both, the second refusal comes after the hold. Work then gets its slot and reports the fault. Otherwise it waits.
func TestWorkMeetsARefusalThatComesAfterTheHold(t *testing.T) {
	for refusal, want := range map[error][]string{errors.New("too many connections for role"): {"short"}, nil: nil} {
		synctest.Test(t, func(t *testing.T) {
			var r *rig
			r = newRig(t, 3, func(c *pgxpool.Config) {
				c.AfterConnect = func(ctx context.Context, _ *pgx.Conn) error {
					if r.logins.Load() <= 2 {
						return nil
					}
					sleep(ctx, 100*time.Millisecond)
					return refusal
				}
			})
			r.hold()
			r.enter(poolqueue.Work, "long")
			r.want("long")

			r.enter(poolqueue.Work, "short")
			r.want(want...)
		})
	}
}
