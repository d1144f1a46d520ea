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
	var pool *pgxpool.Pool // connects to the database of the job

	err := schedule.RunNow(ctx, pool, schedule.Ref{Name: "invoices"})
	if err != nil && !errors.Is(err, schedule.ErrRunning) {
		fmt.Println(err)
	}
}
