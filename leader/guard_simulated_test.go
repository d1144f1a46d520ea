package leader_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R28, R29: Three replicas write all the time, also after their terms. Their networks fail at random moments. No
// transaction of an earlier term commits after one of a later term.
func TestGuardKeepsTermsInOrder(t *testing.T) {
	for _, guarded := range []bool{true, false} {
		t.Run(fmt.Sprint("guarded=", guarded), func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				var last uint64
				commits, late, terms := 0, 0, 0
				server.ObserveCommits(func(tx leadertest.Transaction) {
					var fence uint64
					if _, err := fmt.Sscanf(tx.Statements[0], "INSERT INTO work VALUES (%d)", &fence); err != nil {
						t.Error(err)
					}
					commits++
					switch {
					case fence < last:
						late++
					case fence > last:
						terms++
						last = fence
					}
				})
				ctx, stop := context.WithCancel(context.Background())
				var background sync.WaitGroup
				for i := range 3 {
					host := server.Client(fmt.Sprint("replica", i))
					writers := server.Client(fmt.Sprint("writer", i)).Pool(t) // whose network is fine
					r := newReplica(t, host.Pool(t), interval).run(t)
					background.Go(func() { writeForEver(ctx, server, r, writers, guarded) })
					background.Go(func() { // cuts off each replica at other times than the others
						for ctx.Err() == nil {
							time.Sleep(time.Duration(17+5*i) * interval)
							host.Cut()
							time.Sleep(time.Duration(5+i) * interval)
							host.Heal()
						}
					})
				}
				time.Sleep(1000 * interval)
				stop()
				background.Wait()
				if terms < 20 || commits < 1000 {
					t.Errorf("%d commits in %d terms, want more to see a difference", commits, terms)
				}
				if guarded && late > 0 || !guarded && late == 0 {
					t.Errorf("%d late commits of %d", late, commits)
				}
			})
		})
	}
}

// writeForEver writes with the fence of the last term of r, and never stops because that term has ended.
func writeForEver(ctx context.Context, server *leadertest.Server, r *replica, pool leaderPool, guarded bool) {
	term := context.Background()
	for ctx.Err() == nil {
		time.Sleep(interval / 7)
		if current, cancel, leads := r.Term(ctx); leads {
			term = context.WithoutCancel(current)
			cancel()
		} else {
			cancel()
		}
		fence, ok := leader.FenceFrom(term)
		if !ok {
			continue
		}
		insert := fmt.Sprintf("INSERT INTO work VALUES (%d)", fence)
		server.Script(insert, "")
		write := func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, insert)
			time.Sleep(interval / 3) // the rest of the work
			return err
		}
		if !guarded {
			_ = pgx.BeginTxFunc(ctx, pool, pgx.TxOptions{}, write)
		} else if err := leader.BeginFunc(term, pool, write); err != nil &&
			!errors.Is(err, leader.ErrLeadershipLost) && ctx.Err() == nil {
			panic(err)
		}
	}
}

type leaderPool interface {
	BeginTx(ctx context.Context, options pgx.TxOptions) (pgx.Tx, error)
}
