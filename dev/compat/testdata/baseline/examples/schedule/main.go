// Command schedule writes invoices once a night, whichever replica leads and however often you deploy.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"
	_ "time/tzdata" // small container images have no time zones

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
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		log.Fatal(err)
	}
	bg.CronTx("invoices", "0 3 * * *", func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		_, err := tx.Exec(ctx, `INSERT INTO invoices (due, since, until) SELECT $1, max(until), now() FROM invoices`, due)
		return err
	}, background.In(berlin), background.Timeout(time.Hour))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.Handler())
	go func() { log.Print(http.ListenAndServe(":8081", mux)) }()
	if err := bg.Run(ctx); err != nil {
		log.Fatal(err)
	}
}
