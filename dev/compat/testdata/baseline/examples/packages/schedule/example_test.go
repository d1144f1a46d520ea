package schedule_test

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// This job writes an invoice each night, for all the time since the last one. Package background does this wiring for
// you.
func Example() {
	var (
		ctx     context.Context // ends on SIGTERM
		pool    *pgxpool.Pool
		elector *leader.Elector // made with leader.New, and running
	)
	job, err := schedule.NewTx(schedule.Config{
		Name: "invoices", Spec: "0 3 * * *", Timeout: time.Hour,
		Pool: pool, Leader: elector, Registerer: prometheus.DefaultRegisterer,
	}, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		_, err := tx.Exec(ctx, `INSERT INTO invoices (due, since, until) SELECT $1, max(until), now() FROM invoices`, due)
		return err
	})
	if err == nil {
		err = job.Run(ctx)
	}
	fmt.Println(err)
}

// New checks the spec without using the database, so a mistake shows when your service starts.
func ExampleNew() {
	pool, err := pgxpool.New(context.Background(), "postgres://localhost/shop") // does not connect yet
	if err != nil {
		fmt.Println(err)
		return
	}
	defer pool.Close()
	sendReport := func(_ context.Context, due time.Time) error {
		fmt.Println("idempotency key:", "report-"+due.Format(time.RFC3339))
		return nil
	}
	for _, spec := range []string{"0 6 * * MON", "0 6 30 FEB *"} {
		_, err := schedule.New(schedule.Config{Name: "report", Spec: spec, Pool: pool, Leader: &leadertest.Elector{}},
			sendReport)
		fmt.Println(err)
	}
	// Output:
	// <nil>
	// schedule: new job "report": Config.Spec "0 6 30 FEB *": it is never due, because no date matches it
}
