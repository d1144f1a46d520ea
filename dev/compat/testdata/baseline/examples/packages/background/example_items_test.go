package background_test

import (
	"cmp"
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/background"
)

// If the Timeout cuts this job short, its retry mails only the remaining invoices. A crash, a handover, a lost answer
// or a failed UPDATE can still repeat the mail in progress, unless the mail service takes an idempotency key.
func ExampleTimeout() {
	var bg *background.Runner // made with background.New
	var pool *pgxpool.Pool
	var send func(ctx context.Context, invoice int) error

	bg.Cron("mail", "@daily", func(ctx context.Context, _ time.Time) error {
		return mailInvoices(ctx, pool, send)
	}, background.Timeout(10*time.Minute))
}

func mailInvoices(ctx context.Context, pool *pgxpool.Pool, send func(context.Context, int) error) (failure error) {
	rows, _ := pool.Query(ctx, `SELECT id FROM invoices WHERE NOT mailed`)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[int])
	if err != nil {
		return err
	}
	for _, id := range ids {
		if ctx.Err() != nil {
			return cmp.Or(failure, ctx.Err()) // an item remains
		}
		// Finish this item even after the Timeout, because a cancelled mail may still arrive.
		sending, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute) // longer than any healthy item
		err := send(sending, id)
		cancel()
		if err != nil {
			failure = err
			continue
		}
		saving, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		_, err = pool.Exec(saving, `UPDATE invoices SET mailed = true WHERE id = $1`, id)
		cancel()
		if err != nil {
			return err
		}
	}
	return failure
}
