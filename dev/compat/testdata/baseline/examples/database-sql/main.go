// Command database-sql pays interest once a day, from one replica. It uses database/sql, and a pool of pgx for the
// election.
package main

import (
	"cmp"
	"context"
	"database/sql"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	_ "github.com/jackc/pgx/v5/stdlib" // or another driver

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	db, err := sql.Open("pgx", os.Getenv("DATABASE_URL")) // without pool_… parameters, which the server would refuse
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	// BACKGROUND_URL may have those parameters. The pool opens only the connections that the election needs.
	pool, err := pgxpool.New(ctx, cmp.Or(os.Getenv("BACKGROUND_URL"), os.Getenv("DATABASE_URL")))
	if err != nil {
		log.Fatal(err)
	}
	defer pool.Close()
	bg, err := background.New(background.Config{Pool: pool})
	if err != nil {
		log.Fatal(err)
	}
	bg.Every("interest", time.Second, func(term context.Context) error { return payInterest(term, db) },
		background.Timeout(time.Minute))
	if err := bg.Run(ctx); err != nil {
		log.Fatal(err)
	}
}

// payInterest commits only if this replica still leads.
func payInterest(term context.Context, db *sql.DB) error {
	return leader.BeginFuncSQL(term, db, nil, func(tx *sql.Tx) error {
		_, err := tx.ExecContext(term, `UPDATE accounts SET balance = balance * 1.01, paid = current_date
			WHERE paid < current_date`)
		return err
	})
}
