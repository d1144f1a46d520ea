package background_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/plexsphere/leader-exporter/background"
)

// A very long job gets a second Runner, so that its drain holds up no other work. Use no name of a loop or job in both
// Runners, because their metrics would collide. If a loop has both Boot and Probe, give each Runner its own pool.
//
// After the rollout, let the exporter watch both elections. If you have moved the job, remove its old rows with
// "leader-exporter jobs remove export --election=background-leader".
func Example_longJob() {
	var sigterm context.Context // made with signal.NotifyContext
	var pool *pgxpool.Pool
	var mux *http.ServeMux // of your service
	var export func(context.Context, time.Time) error

	fmt.Println(runWithLongJob(sigterm, pool, mux, export))
}

func runWithLongJob(sigterm context.Context, pool *pgxpool.Pool, mux *http.ServeMux,
	export func(context.Context, time.Time) error,
) error {
	// The first Runner stays as it was. With a name, it would take another lock than the replicas that are running.
	bg, err := background.New(background.Config{Pool: pool})
	if err != nil {
		return err
	}
	bg.Every("sweep", time.Minute, sweep, background.Timeout(30*time.Second))

	registry := prometheus.NewRegistry()
	long, err := background.New(background.Config{Pool: pool, Election: "export", Registerer: registry, Drain: time.Hour})
	if err != nil {
		return err
	}
	long.Cron("export", "@daily", export, background.Timeout(time.Hour))

	both := prometheus.Gatherers{prometheus.DefaultGatherer, registry}
	mux.Handle("GET /metrics", promhttp.HandlerFor(both, promhttp.HandlerOpts{}))

	ctx, stop := context.WithCancel(sigterm)
	defer stop()
	results := make(chan error)
	go func() { results <- bg.Run(ctx) }()
	go func() { results <- long.Run(ctx) }()

	err = <-results
	stop() // if one Runner has failed, the process must not go on without its work
	return errors.Join(err, <-results)
}
