package background_test

import (
	"context"
	"fmt"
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

// A whole service: six loops with a period, two that pace themselves, two on every replica, and a nightly job.
// A loop with a probe takes its replica out of the load balancer when it fails, even for one bad row.
func Example_service() {
	sigterm, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	pool, err := pgxpool.New(sigterm, os.Getenv("DATABASE_URL"))
	if err != nil {
		fmt.Println(err)
		return
	}
	defer pool.Close()
	fmt.Println(runService(sigterm, pool, ":8080"))
}

func runService(sigterm context.Context, pool *pgxpool.Pool, address string) error {
	bg, err := background.New(background.Config{Pool: pool})
	if err != nil {
		return err
	}
	limit := background.Timeout(time.Minute)
	bg.Every("invitations-expire", time.Minute, sweep, limit, background.Probe(), background.Boot())
	bg.Every("approvals-expire", time.Minute, sweep, limit, background.Probe(), background.Boot())
	bg.Every("actions-timeout", 10*time.Second, sweep, limit, background.Probe(), background.Boot())
	bg.Every("access-session-sweep", time.Minute, sweep, limit, background.NamedProbe("access-session-sweeper"))
	bg.Every("auth-state-sweep", 15*time.Minute, sweep, limit)
	bg.Every("rate-budget-sweep", time.Hour, sweep, limit)
	bg.WhileLeader("audit-archiver", consume)
	bg.WhileLeader("authz-outbox-consumer", consume)
	bg.Everywhere("capacity-collector", sampling(bg.IsLeader))
	bg.Everywhere("observability-routing-consume", sampling(bg.IsLeader))
	bg.CronTx("invoices", "0 3 * * *", writeInvoices, background.Timeout(time.Hour))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.Handler())
	mux.Handle("GET /readyz", bg.Readyz())
	server := &http.Server{Addr: address, Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	go func() { fmt.Println(server.ListenAndServe()) }()
	defer server.Close()
	return bg.Run(sigterm)
}

func sweep(context.Context) error { return nil }

func consume(term context.Context) error {
	<-term.Done()
	return term.Err()
}

// sampling returns work for every replica, with one step that only the leader does.
func sampling(isLeader func() bool) func(context.Context) error {
	return func(ctx context.Context) error {
		for ticks := time.Tick(time.Minute); ; {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-ticks:
			}
			if isLeader() {
				fmt.Println("recording the sample")
			}
		}
	}
}

func writeInvoices(ctx context.Context, tx pgx.Tx, due time.Time) error {
	_, err := tx.Exec(ctx, `INSERT INTO invoices (due, since, until) SELECT $1, max(until), now() FROM invoices`, due)
	return err
}
