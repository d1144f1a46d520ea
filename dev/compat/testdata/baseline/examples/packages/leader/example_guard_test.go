package leader_test

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
)

// The leader charges interest once a day. If another replica has taken over, PostgreSQL rolls the transaction back. So
// no account is charged twice.
func ExampleBeginFunc() {
	var elector *leader.Elector // created with leader.New
	var pool *pgxpool.Pool

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute) // longer than any healthy run
	defer cancel()
	_, _ = elector.Do(ctx, func(term context.Context) error {
		return leader.BeginFunc(term, pool, func(tx pgx.Tx) error {
			_, err := tx.Exec(term, `UPDATE accounts SET balance = balance * 1.0001, charged = current_date
				WHERE charged < current_date`)
			return err
		})
	})
}
