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
	obeys := func(ctx context.Context) error {
		<-ctx.Done()
		return ctx.Err()
	}
	ignores := func(ctx context.Context) error {
		<-ctx.Done()
		return nil
	}

	for name, c := range map[string]struct {
		item    int
		trouble func(context.Context) error // of the first attempt to send it
	}{
		"an item is cut short":       {2, obeys},
		"the last item is cut short": {3, obeys},
		"an item is late":            {2, ignores},
		"the last item is late":      {3, ignores},
		"an item fails":              {2, func(context.Context) error { return errBroken }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			pool := pgtest.Database(t).Pool(t)
			const invoices = `CREATE TABLE invoices AS SELECT generate_series(1, 3) AS id, false AS mailed`
			if _, err := pool.Exec(t.Context(), invoices); err != nil {
				t.Fatal(err)
			}

			var sent []int
			send := func(ctx context.Context, id int) error {
				if id == c.item {
					c.item = 0
					if err := c.trouble(ctx); err != nil {
						return err
					}
				}
				sent = append(sent, id)
				return nil
			}

			r := newReplica(t, background.Config{Pool: pool, CheckInterval: time.Second})
			r.Cron("mail", "@yearly", func(ctx context.Context, _ time.Time) error {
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
