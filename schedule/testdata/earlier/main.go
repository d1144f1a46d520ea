// Command earlier is a replica for the test of due times under faults. That test builds it with the baseline.
package main

import (
	"context"
	"io"
	"log"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

func main() {
	ctx := context.Background()
	pool := must(pgxpool.New(ctx, os.Getenv("SCHEDULE_TEST_REPLICA")))
	elector := must(leader.New(leader.Config{Pool: pool, CheckInterval: 250 * time.Millisecond}))
	job := must(schedule.NewTx(schedule.Config{Name: "invoices", Spec: "@every 20ms", Pool: pool, Leader: elector},
		func(ctx context.Context, tx pgx.Tx, due time.Time) error {
			defer time.Sleep(10 * time.Millisecond)
			_, err := tx.Exec(ctx, "INSERT INTO runs VALUES ($1)", due)
			return err
		}))
	go func() { log.Fatal(elector.Run(ctx)) }()
	go func() { log.Fatal(job.Run(ctx)) }()
	_, _ = io.Copy(io.Discard, os.Stdin) // ends with the test's process
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
