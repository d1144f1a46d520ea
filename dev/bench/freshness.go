package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"time"
)

// prometheusInterval is how often Prometheus scrapes by default in this project.
const prometheusInterval = 15 * time.Second

// watcher identifies a program that looks at the lock, and how often it does.
type watcher struct {
	name  string
	every time.Duration
}

// measureFreshness compares programs that look at the lock equally often: all once a second, and all every 15 seconds.
// Each has its own server. They run at the same time, so that other load on the machine affects all of them.
func measureFreshness(ctx context.Context, b *bench) (err error) {
	if err := errors.Join(b.install(ctx, newerPackage), b.install(ctx, burningPackage)); err != nil {
		return err
	}
	beds := make(map[watcher]*testbed)
	defer func() {
		for bed := range maps.Values(beds) {
			bed.close(context.WithoutCancel(ctx))
		}
	}()
	wanted := []watcher{{"", 0}, {baseline, time.Second}, {released, time.Second}}
	for _, every := range []time.Duration{time.Second, prometheusInterval} {
		for _, name := range []string{ours, sqlExporter, burningExporter, postgresExporter, newerPostgresExporter} {
			wanted = append(wanted, watcher{name, every})
		}
	}
	for _, w := range wanted {
		if beds[w], err = b.newTestbed(ctx, w.name, 0, w.every); err != nil {
			return err
		}
	}
	cpu, err := b.netCPU(ctx, beds, cpuTime.total)
	if err != nil {
		return err
	}
	scrapes, err := b.steadyScrapes(ctx, beds)
	if err != nil {
		return err
	}
	return cmp.Or(b.addCPU(cpu),
		b.add(row{
			what: "A scrape", unit: "ms", maxRatio: 2,
			ours: scrapes[ours], alternative: sqlExporter, theirs: scrapes[sqlExporter],
		}),
		b.addMemory(beds[watcher{ours, time.Second}], beds[watcher{sqlExporter, time.Second}]))
}

func (b *bench) addCPU(cpu map[watcher]samples) error {
	compare := func(every time.Duration, alternative string, maxRatio float64) row {
		return row{
			what: fmt.Sprint("CPU time per minute, polling every ", every), unit: "ms", maxRatio: maxRatio,
			ours: cpu[watcher{ours, every}], alternative: alternative, theirs: cpu[watcher{alternative, every}],
		}
	}
	return b.add(
		compare(time.Second, burningExporter, 0),
		withOrdinaryScrapes(compare(time.Second, burningExporter, 0), cpu),
		compare(time.Second, sqlExporter, 0.2),
		compare(time.Second, postgresExporter, 0),
		compare(time.Second, newerPostgresExporter, 0),
		compare(time.Second, baseline, 0),
		compare(time.Second, released, 1.05),
		compare(prometheusInterval, burningExporter, 0),
		compare(prometheusInterval, sqlExporter, 0),
		compare(prometheusInterval, postgresExporter, 0),
		compare(prometheusInterval, newerPostgresExporter, 0),
	)
}

// withOrdinaryScrapes returns the row that follows r. It has the same alternative as its users run it.
func withOrdinaryScrapes(r row, cpu map[watcher]samples) row {
	r.theirs = cpu[watcher{r.alternative, prometheusInterval}]
	r.alternative = fmt.Sprint("the same, but only every ", prometheusInterval)
	return r
}

// netCPU returns a part of each watcher's CPU time per minute, less that of the testbed without an exporter.
func (b *bench) netCPU(ctx context.Context, beds map[watcher]*testbed, part func(cpuTime) time.Duration,
) (map[watcher]samples, error) {
	cpu := make(map[watcher]samples)
	for range b.plan.rounds {
		used, err := b.cpuPerMinute(ctx, beds)
		if err != nil {
			return nil, err
		}
		for w, all := range used {
			cpu[w] = append(cpu[w], max(0, milliseconds(part(all)-part(used[watcher{}]))))
		}
	}
	return cpu, nil
}

// cpuPerMinute measures the CPU time that each exporter and its server use in one minute, while Prometheus scrapes.
// Some alternatives look at the lock when they are scraped, so they are scraped as often as they should look.
func (b *bench) cpuPerMinute(ctx context.Context, beds map[watcher]*testbed) (map[watcher]cpuTime, error) {
	before := make(map[watcher]cpuTime)
	for w, bed := range beds {
		var err error
		if before[w], err = bed.cpu(); err != nil {
			return nil, err
		}
	}
	begin, client := time.Now(), newScraper()
	for second := 1; time.Since(begin) < b.plan.minute; second++ {
		if err := pause(ctx, time.Until(begin.Add(time.Duration(second)*time.Second))); err != nil {
			return nil, err
		}
		for w, bed := range beds {
			interval := prometheusInterval
			if w.name == postgresExporter || w.name == newerPostgresExporter || w.name == burningExporter {
				interval = w.every
			}
			if bed.url == "" || second%int(interval/time.Second) != 0 {
				continue
			}
			if _, _, err := client.scrape(ctx, bed.url); err != nil {
				return nil, err
			}
		}
	}
	used := make(map[watcher]cpuTime)
	for w, bed := range beds {
		after, err := bed.cpu()
		if err != nil {
			return nil, err
		}
		used[w] = after.since(before[w])
	}
	return used, nil
}

// steadyScrapes measures scrapes that are far enough apart for each to get a fresh page.
func (b *bench) steadyScrapes(ctx context.Context, beds map[watcher]*testbed) (samplesByName, error) {
	median := samplesByName{}
	for range b.plan.rounds {
		for _, name := range []string{ours, sqlExporter} {
			client := newScraper()
			var took []time.Duration
			for range min(40, b.plan.scrapes) {
				one, _, err := client.scrape(ctx, beds[watcher{name, time.Second}].url)
				if err := cmp.Or(err, pause(ctx, 150*time.Millisecond)); err != nil {
					return nil, err
				}
				took = append(took, one)
			}
			client.client.CloseIdleConnections()
			median.add(name, quantile(took, 0.5))
		}
	}
	return median, nil
}

// addMemory compares the peak memory of two exporters that have polled and were scraped equally often.
func (b *bench) addMemory(us, them *testbed) error {
	peak, err := peakMiB(us.exporter.PID())
	theirs, theirErr := peakMiB(them.exporter.PID())
	if err := errors.Join(err, theirErr); err != nil {
		return fmt.Errorf("peak memory: %w", err)
	}
	return b.add(row{
		what: "Peak memory", unit: "MiB", maxRatio: 1.5,
		ours: samples{peak}, alternative: sqlExporter, theirs: samples{theirs},
	})
}
