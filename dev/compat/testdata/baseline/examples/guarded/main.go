// Command guarded pays interest once a day, from one replica. If another replica has taken over, PostgreSQL refuses
// what this one writes. It uses the elector alone, without package background.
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

	"github.com/plexsphere/leader-exporter/leader"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	defer pool.Close()
	elector, err := leader.New(leader.Config{Pool: pool})
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for range time.Tick(time.Second) {
			if err := payInterest(ctx, elector, pool); err != nil {
				log.Print(err)
			}
		}
	}()
	if err := elector.Run(ctx); err != nil {
		log.Fatal(err)
	}
}

// payInterest does nothing unless this replica leads.
func payInterest(ctx context.Context, elector *leader.Elector, pool *pgxpool.Pool) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	_, err := elector.Do(ctx, func(term context.Context) error {
		return leader.BeginFunc(term, pool, func(tx pgx.Tx) error {
			_, err := tx.Exec(term, `UPDATE accounts SET balance = balance * 1.01, paid = current_date
				WHERE paid < current_date`)
			return err
		})
	})
	return err
}
