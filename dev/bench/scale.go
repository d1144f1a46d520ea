package main

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
)

// load contains the cost of a number of targets or standbys.
type load struct {
	exporter, server, scrape, peak samples
}

// measureScale measures one exporter with many targets. Each target has its own connection.
func measureScale(ctx context.Context, b *bench) error {
	got, err := b.loadOfTargets(ctx, b.plan.targets)
	if err != nil {
		return err
	}
	servers := fmt.Sprintf(", %d servers", b.plan.targets)
	return cmp.Or(
		b.add(row{what: "Peak memory" + servers, unit: "MiB", ours: got.peak, maxValue: 100}),
		b.memoryWithJobs(ctx),
		b.add(row{what: "CPU time of the exporter per minute" + servers, unit: "ms", ours: got.exporter}),
		b.add(row{what: "A scrape" + servers, unit: "ms", ours: got.scrape}),
	)
}

// window measures the server's CPU time per minute and adds it to into.
func (b *bench) window(ctx context.Context, bed *testbed, into *load) error {
	used, err := bed.cpuDuring(func() error { return pause(ctx, b.plan.window) })
	if err != nil {
		return err
	}
	minutes := b.plan.window.Minutes()
	into.server = append(into.server, milliseconds(used.server)/minutes)
	return nil
}

func (b *bench) loadOfTargets(ctx context.Context, count int) (got load, err error) {
	bed, err := b.newTestbed(ctx, "", 0, 0)
	if err != nil {
		return got, err
	}
	defer bed.close(context.WithoutCancel(ctx))
	if err := b.startTargets(ctx, bed, b.exporter, count); err != nil {
		return got, err
	}
	client := newScraper()
	for range b.plan.rounds {
		// Less than a whole minute would miss some of the logins and scrapes.
		used, err := b.cpuPerMinute(ctx, map[watcher]*testbed{{}: bed})
		if err != nil {
			return got, err
		}
		got.exporter = append(got.exporter, milliseconds(used[watcher{}].exporter))
		var round []time.Duration
		for range 5 {
			took, _, err := client.scrape(ctx, bed.url)
			if err != nil {
				return got, err
			}
			round = append(round, took)
		}
		got.scrape = append(got.scrape, quantile(round, 0.5))
	}
	most, err := peakMiB(bed.exporter.PID())
	got.peak = samples{most}
	return got, err
}

// startTargets starts an exporter with this number of targets, which are all on the same server. It waits until the
// exporter has polled every target.
func (b *bench) startTargets(ctx context.Context, bed *testbed, program string, count int, flags ...string) error {
	file, err := b.writeTargets(bed.server.DSN("postgres"), count, "")
	if err != nil {
		return err
	}
	return bed.start(ctx, func(address string) (*exec.Cmd, error) {
		return exec.Command(program, append(flags, "--config.file="+file, "--web.listen-address="+address)...), nil
	}, func(page string) bool { return polledTargets(page) == count })
}

// polledTargets returns how many targets on a metrics page have had a successful poll.
func polledTargets(page string) int {
	return strings.Count(page, "\nleader_exporter_pg_locks_read_timestamp_seconds{")
}

// writeTargets writes a configuration file, and returns its path. Each target has a lock with these further keys.
func (b *bench) writeTargets(dsn string, count int, keys string) (string, error) {
	var text strings.Builder
	text.WriteString("targets:\n")
	for n := range count {
		fmt.Fprintf(&text, "- {name: t%d, dsn: %q, locks: [{name: background-leader, key: plxs/1, %s}]}\n", n,
			dsn, keys)
	}
	file := filepath.Join(b.folder, "fleet.yml")
	return file, os.WriteFile(file, []byte(text.String()), 0o600)
}

// measureStandbys measures the CPU time of a server with many standbys, at the default check interval.
func measureStandbys(ctx context.Context, b *bench) error {
	got, err := b.loadOfStandbys(ctx, b.plan.standbys)
	if err != nil {
		return err
	}
	return b.add(row{
		what: fmt.Sprintf("CPU time of the server per standby and minute, %d standbys", b.plan.standbys), unit: "ms",
		ours: scale(got.server, 1/float64(b.plan.standbys)),
	})
}

func (b *bench) loadOfStandbys(ctx context.Context, count int) (got load, err error) {
	bed, err := b.newTestbed(ctx, "", 0, 0) // the testbed's leader holds the lock
	if err != nil {
		return got, err
	}
	defer bed.close(context.WithoutCancel(ctx))
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	for range count {
		config, err := pgxpool.ParseConfig(bed.server.DSN("postgres"))
		if err != nil {
			return got, err
		}
		config.MaxConns = 1
		pool, err := pgxpool.NewWithConfig(ctx, config)
		if err != nil {
			return got, err
		}
		elector, err := leader.New(leader.Config{Pool: pool, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			pool.Close()
			return got, err
		}
		all.Go(func() {
			defer pool.Close()
			_ = elector.Run(ctx)
		})
		// spread the checks over the interval
		if err := pause(ctx, leader.DefaultCheckInterval/time.Duration(2*count)); err != nil {
			return got, err
		}
	}
	for range b.plan.rounds {
		if err := b.window(ctx, bed, &got); err != nil {
			return got, err
		}
	}
	return got, nil
}
