//go:build long

package sqldrivers_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R46: A tenth of the transactions are cancelled: half of them between statements, and half during one. The others have
// the context of the term, which would keep whatever they attach to it.
func TestLongTransactionsLeaveNothingBehind(t *testing.T) {
	for _, driver := range []string{pgxDriver, libPQ} {
		t.Run(driver, func(t *testing.T) {
			s := newService(t, pgtest.Database(t), driver)
			s.db = s.open(s.database.DSN)

			s.runWithCancellations(200)
			before := s.measure()
			s.runWithCancellations(10_000)

			const slack = 200 << 10 // 20 bytes for each transaction
			var after usage
			pgtest.Eventually(t, maxWait, fmt.Sprintf("the usage is %+v again", before), func() (bool, string) {
				after = s.measure()
				return after.heap < before.heap+slack && after.goroutines <= before.goroutines && after.sessions == 1,
					fmt.Sprintf("%+v", after)
			})
			t.Logf("before: %+v, after: %+v", before, after)
			s.requireCommits(10_200 * 9 / 10)
		})
	}
}

func (s *service) runWithCancellations(transactions int) {
	s.tb.Helper()
	for i := range transactions {
		if i%10 != 0 {
			must(s.tb, s.update(s.term, nil))
			continue
		}

		ctx, cancel := context.WithCancel(s.term)
		err := s.update(ctx, func(tx *sql.Tx) error {
			if i%20 == 0 {
				cancel()
				return nil
			}

			time.AfterFunc(5*time.Millisecond, cancel)
			_, err := tx.ExecContext(ctx, "SELECT pg_sleep(1)")
			<-ctx.Done()
			return err
		})
		cancel()
		if !errors.Is(err, context.Canceled) {
			s.tb.Fatalf("got %v, want a cancellation", err)
		}
	}
}

type usage struct {
	heap       uint64
	goroutines int
	sessions   int
}

func (s *service) measure() (u usage) {
	s.tb.Helper()
	must(s.tb, s.admin.QueryRow(s.tb.Context(), `SELECT count(*) FROM pg_stat_activity
		WHERE datname = current_database() AND application_name = 'service'`).Scan(&u.sessions))

	runtime.GC()
	runtime.GC() // The first leaves the content of each sync.Pool.
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)

	u.heap = memory.HeapAlloc
	u.goroutines = runtime.NumGoroutine()
	return u
}
