// Command jobcost runs stored jobs until they send no more statements, and prints its CPU seconds and the number of
// those statements. The benchmark builds it with the checkout and with a release.
//
// Its arguments are the connection string, the number of jobs, and CronTx, Cron or standby.
package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/background"
)

type counter struct{ atomic.Int64 }

func (c *counter) TraceQueryStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	c.Add(1)
	return ctx
}

func (*counter) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

func main() {
	ctx, count, kind := context.Background(), must(strconv.Atoi(os.Args[2])), os.Args[3]
	var statements counter
	var runs atomic.Int64
	config := must(pgxpool.ParseConfig(os.Args[1]))
	config.MaxConns, config.ConnConfig.Tracer = 4, &statements
	pool, before := must(pgxpool.NewWithConfig(ctx, config)), cpuTime()
	bg := must(background.New(background.Config{Pool: pool, Logger: slog.New(slog.DiscardHandler)}))
	for i := range count {
		if kind == "Cron" {
			bg.Cron(strconv.Itoa(i), "@yearly", func(context.Context, time.Time) error { runs.Add(1); return nil })
		} else {
			bg.CronTx(strconv.Itoa(i), "@yearly", func(context.Context, pgx.Tx, time.Time) error { runs.Add(1); return nil })
		}
	}
	go func() { panic(bg.Run(ctx)) }()
	for last := int64(0); last == 0 || last != statements.Load() || kind != "standby" && runs.Load() < int64(count); {
		last = statements.Load()
		time.Sleep(time.Second / 2)
	}
	fmt.Fprintln(os.Stdout, (cpuTime() - before).Seconds(), statements.Load())
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
