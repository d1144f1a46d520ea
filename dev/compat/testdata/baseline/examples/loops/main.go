// Command loops sends reminders from one replica. docs/background.md explains it.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/plexsphere/leader-exporter/background"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	defer pool.Close()
	bg, err := background.New(background.Config{Pool: pool})
	if err != nil {
		log.Fatal(err)
	}
	bg.Every("reminders", time.Minute, func(term context.Context) error { return sendReminders(term, pool) },
		background.Timeout(time.Minute))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.Handler())
	mux.Handle("GET /readyz", bg.Readyz())
	go func() { log.Print(http.ListenAndServe(":8081", mux)) }()
	if err := bg.Run(ctx); err != nil {
		log.Fatal(err)
	}
}

type reminder struct {
	ID    int64
	Email string
}

// sendReminders sends what is due, and remembers what it has sent.
func sendReminders(term context.Context, pool *pgxpool.Pool) error {
	rows, err := pool.Query(term, `SELECT id, email FROM reminders WHERE due_at <= now() AND sent_at IS NULL`)
	if err != nil {
		return err
	}
	due, err := pgx.CollectRows(rows, pgx.RowToStructByName[reminder])
	if err != nil {
		return err
	}
	for _, r := range due {
		log.Printf("sending reminder %d to %s", r.ID, r.Email) // call your mail service, with r.ID as idempotency key
		if _, err := pool.Exec(term, `UPDATE reminders SET sent_at = now() WHERE id = $1`, r.ID); err != nil {
			return err
		}
	}
	return nil
}
