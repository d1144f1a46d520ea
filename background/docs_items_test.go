package background_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/schedule"
)

func TestPostgresJobOfTheManualDeliversEachItemOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		slow    int // the server takes this item, but answers only after the job's Timeout
		refused int // it refuses this item once
		obeys   bool
	}{
		"the client obeys its context":    {slow: 2, obeys: true},
		"it obeys during the last item":   {slow: 3, obeys: true},
		"it ignores its context":          {slow: 2},
		"it ignores it during the last":   {slow: 3},
		"an item fails":                   {refused: 2},
		"one fails, and the last is slow": {refused: 1, slow: 3, obeys: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pool := pgtest.Database(t).Pool(t)
			const invoices = `CREATE TABLE invoices AS SELECT generate_series(1, 3) AS id, false AS mailed`
			if _, err := pool.Exec(t.Context(), invoices); err != nil {
				t.Fatal(err)
			}

			var sent []int
			var timeout <-chan struct{}
			send := func(ctx context.Context, id int) error {
				if id == c.refused {
					c.refused = 0
					return errBroken
				}

				sent = append(sent, id)
				if id == c.slow {
					<-timeout
				}
				if c.obeys {
					return ctx.Err()
				}
				return nil
			}

			r := newReplica(t, background.Config{Pool: pool})
			r.Cron("mail", "@yearly", func(ctx context.Context, _ time.Time) error {
				timeout = ctx.Done()
				return mailInvoices(ctx, pool, send)
			}, background.Timeout(300*time.Millisecond))
			r.run(t)

			pgtest.Eventually(t, maxWait, "the job is made due", func() (bool, string) {
				err := schedule.RunNow(t.Context(), pool, schedule.Ref{Name: "mail"})
				return err == nil, fmt.Sprint(err)
			})
			pgtest.Eventually(t, maxWait, "the run ends", func() (isDone bool, _ string) {
				err := pool.QueryRow(t.Context(), "SELECT last_due IS NOT NULL FROM plexsphere_schedule").Scan(&isDone)
				return isDone, fmt.Sprint(err, r.logs.With(""))
			})
			r.stop()

			slices.Sort(sent)
			if !slices.Equal(sent, []int{1, 2, 3}) {
				t.Errorf("sent %v, want each of three items once", sent)
			}
		})
	}
}
