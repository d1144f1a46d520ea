package leader_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/leader"
)

// This program fetches exchange rates once a minute. The provider limits the number of requests, so only the leader
// sends them. After a network failure, two replicas can lead for a few seconds. The extra request does no harm.
func Example() {
	logger := slog.New(slog.NewTextHandler(os.Stderr, nil))
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		logger.ErrorContext(ctx, "create the pool", slog.Any("error", err))
		return
	}
	defer pool.Close()
	elector, err := leader.New(leader.Config{Pool: pool, Registerer: prometheus.DefaultRegisterer})
	if err != nil {
		logger.ErrorContext(ctx, "create the elector", slog.Any("error", err))
		return
	}

	var election sync.WaitGroup
	election.Go(func() {
		if err := elector.Run(ctx); err != nil {
			logger.ErrorContext(ctx, "run the elector", slog.Any("error", err))
		}
	})
	defer election.Wait() // until Run has released the lock
	defer stop()          // or a panic would hang in Wait, and keep the lock

	ticker := time.NewTicker(time.Minute)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		_, err := elector.Do(ctx, func(term context.Context) error { return updateRates(term, pool) })
		if err != nil {
			logger.WarnContext(ctx, "update the exchange rates", slog.Any("error", err))
		}
	}
}

// updateRates fetches and stores the current exchange rates. ctx ends when this replica stops leading.
func updateRates(ctx context.Context, pool *pgxpool.Pool) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://rates.example.com/latest.json", nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the provider answered %s", response.Status)
	}
	rates, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	_, err = pool.Exec(ctx, "INSERT INTO exchange_rates (fetched_at, rates) VALUES (now(), $1)", string(rates))
	return err
}
