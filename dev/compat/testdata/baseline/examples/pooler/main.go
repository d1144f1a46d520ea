// Command pooler holds the lock over a direct connection, and writes through a pooler in transaction mode.
// docs/high-availability.md explains it.
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	direct, err := pgxpool.New(ctx, os.Getenv("DIRECT_URL"))
	if err != nil {
		log.Fatal(err)
	}
	defer direct.Close()
	pooled, err := pgxpool.New(ctx, os.Getenv("POOLER_URL"))
	if err != nil {
		log.Fatal(err)
	}
	defer pooled.Close()
	bg, err := background.New(background.Config{Pool: direct})
	if err != nil {
		log.Fatal(err)
	}
	bg.Every("pay", time.Second, func(term context.Context) error { return pay(term, pooled) },
		background.Timeout(time.Minute))
	if err := bg.Run(ctx); err != nil {
		log.Fatal(err)
	}
}

// pay commits only if this replica still leads. Each new leader runs it at once, so real work must select what is due.
func pay(term context.Context, pooled *pgxpool.Pool) error {
	return leader.BeginFunc(term, pooled, func(tx pgx.Tx) error {
		_, err := tx.Exec(term, `UPDATE accounts SET balance = balance + 1 WHERE id = $1`, 7)
		return err
	})
}
