package loop_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/loop"
	"github.com/plexsphere/leader-exporter/worker"
)

// This program runs a periodic pass on the leader. A Ticker runs the pass, a Supervisor runs the Ticker and the
// elector, and /readyz reports their probes. Package background does this wiring for you. Leave out the Ticker's
// probe if a failing pass should not take the leader out of the load balancer.
func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	mux := http.NewServeMux() // your service serves this
	if err := serve(ctx, os.Getenv("DATABASE_URL"), mux, prometheus.DefaultRegisterer); err != nil {
		slog.New(slog.NewJSONHandler(os.Stderr, nil)).ErrorContext(ctx, "serve", slog.Any("error", err))
	}
}

func serve(ctx context.Context, database string, mux *http.ServeMux, registerer prometheus.Registerer) error {
	pool, err := pgxpool.New(ctx, database)
	if err != nil {
		return err
	}
	elector, err := leader.New(leader.Config{Pool: pool, Registerer: registerer})
	if err != nil {
		return err
	}

	expire, err := loop.NewTicker(loop.Config{
		Name: "invitations-expire", Every: time.Minute, AtTermStart: true, Timeout: time.Minute,
		Leader: elector, Registerer: registerer,
	}, func(term context.Context) error {
		_, err := pool.Exec(term, `UPDATE invitations SET state = 'expired' WHERE state = 'pending' AND expires_at < now()`)
		return err
	})
	if err != nil {
		return err
	}
	supervisor, err := worker.New(worker.Config{RetryExhausted: time.Minute, Registerer: registerer})
	if err != nil {
		return err
	}
	err = errors.Join(supervisor.Add("background-leader", elector.Run), supervisor.Add("invitations-expire", expire.Run))
	if err != nil {
		return err
	}

	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		// The errors of your work can contain secrets, so only the log has them.
		if errors.Join(expire.Ready(r.Context()), supervisor.Ready(r.Context())) != nil {
			http.Error(w, "failing, see the log", http.StatusServiceUnavailable)
			return
		}
	})
	if err := supervisor.Run(ctx); err != nil {
		return err // a worker still runs. It may use a connection, so pool.Close could block.
	}
	pool.Close()
	return nil
}

// With AtTermStart, the first pass does not wait for a period.
func ExampleNewTicker() {
	elector := &leadertest.Elector{} // a service uses leader.New instead
	elector.Lead()
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	ticker, err := loop.NewTicker(loop.Config{Name: "expire", Every: time.Minute, AtTermStart: true, Leader: elector},
		func(context.Context) error {
			fmt.Println("expiring invitations")
			stop()
			return nil
		})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(ticker.Run(ctx))
	// Output:
	// expiring invitations
	// <nil>
}

// If a worker is exhausted, another replica gets the chance to run it. This one tries again later.
func Example_stepDownWhenExhausted() {
	var elector *leader.Elector // made with leader.New
	supervisor, err := worker.New(worker.Config{
		RetryExhausted: time.Minute,
		OnExhausted: func(ctx context.Context, _ string, _ error) {
			_ = elector.StepDown(ctx, 2*leader.DefaultCheckInterval) // the elector logs the error
		},
	})
	_, _ = supervisor, err
}
