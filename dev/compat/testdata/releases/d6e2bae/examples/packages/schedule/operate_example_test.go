package schedule_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/schedule"
)

func ExampleRunNow() {
	ctx := context.Background()
	pool, err := pgxpool.New(ctx, "")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer pool.Close()

	err = schedule.RunNow(ctx, pool, schedule.Ref{Name: "invoices"})
	if err != nil && !errors.Is(err, schedule.ErrRunning) {
		fmt.Println(err)
	}
}
