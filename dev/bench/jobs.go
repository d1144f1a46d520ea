package main

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/plexsphere/leader-exporter/schedule"
)

// storedJobs is the number of jobs in each database that has any.
const storedJobs = 20

// memoryWithJobs measures the memory of an exporter that has many targets, their jobs and a full history.
func (b *bench) memoryWithJobs(ctx context.Context) error {
	bed, err := b.bedWithJobs(ctx, storedJobs)
	if err != nil {
		return err
	}
	defer bed.close(context.WithoutCancel(ctx))
	exporter, check, err := b.peaks(ctx, bed, b.exporter)
	if err != nil {
		return err
	}
	what := fmt.Sprintf("Peak memory, %d servers with %d jobs each and %d terms", b.plan.targets, storedJobs, b.plan.terms)
	return b.add(
		row{what: what, unit: "MiB", ours: samples{exporter}},
		row{what: "The same, plus that of `check`", unit: "MiB", ours: samples{exporter + check}, maxValue: chartLimit},
	)
}

// bedWithJobs returns a testbed without an exporter. With no jobs, it has no tables either.
func (b *bench) bedWithJobs(ctx context.Context, jobs int) (*testbed, error) {
	bed, err := b.newTestbed(ctx, "", 0, 0)
	if err != nil || jobs == 0 {
		return bed, err
	}
	if _, err = bed.admin.Exec(ctx, fmt.Sprintf(schedule.TableSQL+";"+schedule.AttemptsSQL+`;
		INSERT INTO plexsphere_schedule SELECT '1886156915/1', 'send-invoices-' || n, '0 3 * * *', 'Europe/Berlin',
			now() + '1 day', now(), now() FROM generate_series(1, %d) AS n;
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, ended, replica)
			SELECT election, name, now(), now(), now(), 'api-7d9f8c6b5d-x2x9q' FROM plexsphere_schedule`, jobs)); err != nil {
		bed.close(context.WithoutCancel(ctx))
	}
	return bed, err
}

// measureJobs compares the exporter with that of the release, with jobs and without. All run at the same time.
func measureJobs(ctx context.Context, b *bench) error {
	beds := make(map[watcher]*testbed)
	defer func() {
		for bed := range maps.Values(beds) {
			bed.close(context.WithoutCancel(ctx))
		}
	}()
	key := func(name string, jobs int) watcher { return watcher{fmt.Sprint(name, jobs), time.Second} }
	for _, name := range []string{ours, released} {
		for _, jobs := range []int{0, storedJobs} {
			bed, err := b.bedWithJobs(ctx, jobs)
			if err != nil {
				return err
			}
			bed.name = name
			beds[key(name, jobs)] = bed
			if err := b.startExporter(ctx, bed); err != nil {
				return err
			}
		}
	}

	own := make(map[watcher]samples)
	all := make(map[watcher]samples)
	for range b.plan.rounds {
		used, err := b.cpuPerMinute(ctx, beds)
		if err != nil {
			return err
		}
		for w, t := range used {
			own[w] = append(own[w], milliseconds(t.exporter))
			all[w] = append(all[w], milliseconds(t.total()))
		}
	}

	compare := func(what string, cpu map[watcher]samples, jobs int, maxRatio float64) row {
		return row{
			what: what, unit: "ms", maxRatio: maxRatio,
			ours: cpu[key(ours, jobs)], alternative: released, theirs: cpu[key(released, jobs)],
		}
	}
	return b.add(
		compare(fmt.Sprintf("CPU time of the exporter per minute, %d jobs", storedJobs), own, storedJobs, 1.05),
		compare("The same, plus that of the server", all, storedJobs, 0),
		compare("CPU time of the exporter per minute, no tables of jobs", own, 0, 1.05),
	)
}
