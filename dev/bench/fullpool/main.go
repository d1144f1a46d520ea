// Command fullpool lets requests and background work share a pool of four. The benchmark builds it with the checkout
// and with releases.
//
// Its arguments are the connection string of an empty database, a case, and that case's size:
//
//	full DURATION   requests keep the pool full beside a long job; it prints the percentage of a short job's due times
//	                that got a run, and the requests' mean wait in milliseconds
//	due JOBS        that many jobs are due together; it prints the 99th percentile of the requests' wait
package main

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/schedule"
)

type service struct {
	pool *pgxpool.Pool
	*background.Runner
}

func main() {
	ctx, config := context.Background(), must(pgxpool.ParseConfig(os.Args[1]))
	config.MaxConns = 4
	s := service{pool: must(pgxpool.NewWithConfig(ctx, config))}
	s.Runner = must(background.New(background.Config{Pool: s.pool, Logger: slog.New(slog.DiscardHandler)}))
	if os.Args[2] == "full" {
		s.besideLongJob(ctx, must(time.ParseDuration(os.Args[3])))
	} else {
		s.withJobsDue(ctx, must(strconv.Atoi(os.Args[3])))
	}
}

func (s service) besideLongJob(ctx context.Context, window time.Duration) {
	const period = 2 * time.Second
	began := make(chan struct{})
	s.CronTx("long", "@every 1s", func(context.Context, pgx.Tx, time.Time) error { close(began); select {} })
	var mu sync.Mutex // guards dues
	var dues []time.Time
	s.CronTx("short", "@every "+period.String(), func(_ context.Context, _ pgx.Tx, due time.Time) error {
		mu.Lock()
		defer mu.Unlock()
		dues = append(dues, due)
		return nil
	})
	go func() { panic(s.Run(ctx)) }()
	<-began
	// The requests go on for one more period, in which the last due time can get its run.
	from, count := time.Now(), max(window/period, 1)
	until := from.Add(count * period)
	waits := s.requests(ctx, 8, 100*time.Millisecond, 0, func() bool { return time.Since(until) > period })
	mu.Lock()
	defer mu.Unlock()
	runs := len(slices.DeleteFunc(dues, func(due time.Time) bool { return due.Before(from) || due.After(until) }))
	var sum float64
	for _, wait := range waits {
		sum += wait
	}
	fmt.Fprintln(os.Stdout, 100*float64(runs)/float64(count), sum/float64(len(waits)))
}

func (s service) withJobsDue(ctx context.Context, jobs int) {
	must(s.pool.Exec(ctx, fmt.Sprintf(`%s; %s; INSERT INTO plexsphere_schedule
		SELECT '1886156915/1', n, '@yearly', 'UTC', date_trunc('year', now(), 'UTC') FROM generate_series(0, %d) AS n`,
		schedule.TableSQL, schedule.AttemptsSQL, jobs-1)))
	var runs atomic.Int64
	for i := range jobs {
		if i%2 == 0 {
			s.Cron(strconv.Itoa(i), "@yearly", func(context.Context, time.Time) error { runs.Add(1); return nil })
		} else {
			s.CronTx(strconv.Itoa(i), "@yearly", func(context.Context, pgx.Tx, time.Time) error { runs.Add(1); return nil })
		}
	}
	go func() { panic(s.Run(ctx)) }()
	waits := s.requests(ctx, 2, time.Millisecond, 5*time.Millisecond, func() bool { return runs.Load() >= int64(jobs) })
	fmt.Fprintln(os.Stdout, waits[len(waits)*99/100])
}

// requests lets each client send queries that take about that long, with a pause between them. It returns their waits
// for a connection in milliseconds, sorted.
func (s service) requests(ctx context.Context, clients int, takes, pause time.Duration, isDone func() bool) []float64 {
	waits := make([][]float64, clients)
	var running sync.WaitGroup
	for i := range clients {
		running.Go(func() {
			for ; len(waits[i]) == 0 || !isDone(); time.Sleep(pause) {
				begin := time.Now()
				conn := must(s.pool.Acquire(ctx))
				waits[i] = append(waits[i], time.Since(begin).Seconds()*1000)
				must(conn.Exec(ctx, "SELECT pg_sleep($1)", (takes/2 + rand.N(takes)).Seconds()))
				conn.Release()
			}
		})
	}
	running.Wait()
	return slices.Sorted(slices.Values(slices.Concat(waits...)))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
