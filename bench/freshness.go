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
// Each has a server of its own. They run at the same time, so that other load on the machine affects all of them.
func measureFreshness(ctx context.Context, b *bench) (err error) {
	beds := make(map[watcher]*testbed)
	defer func() {
		for bed := range maps.Values(beds) {
			bed.close(context.WithoutCancel(ctx))
		}
	}()
	wanted := []watcher{{"", 0}, {baseline, time.Second}, {released, time.Second}}
	for _, every := range []time.Duration{time.Second, prometheusInterval} {
		wanted = append(wanted, watcher{ours, every}, watcher{sqlExporter, every}, watcher{postgresExporter, every})
	}
	for _, w := range wanted {
		if beds[w], err = b.newTestbed(ctx, w.name, 0, w.every); err != nil {
			return err
		}
	}
	cpu := make(map[watcher]samples)
	processes, connections := samplesByName{}, samplesByName{} // the parts, for one look per second
	for range b.plan.rounds {
		used, err := b.cpuPerMinute(ctx, beds)
		if err != nil {
			return err
		}
		for w, all := range used {
			alone := used[watcher{}].total() // a server without an exporter also uses some
			cpu[w] = append(cpu[w], max(0, milliseconds(all.total()-alone)))
		}
		for _, name := range []string{ours, baseline} {
			processes.add(name, milliseconds(used[watcher{name, time.Second}].exporter))
			connections.add(name, milliseconds(used[watcher{name, time.Second}].ended))
		}
	}
	scrapes, err := b.steadyScrapes(ctx, beds)
	if err != nil {
		return err
	}
	return cmp.Or(b.addCPU(cpu),
		b.add(row{
			what: "of it, the program itself", unit: "ms", ours: processes[ours],
			alternative: baseline, theirs: processes[baseline],
		}),
		b.add(row{
			what: "of it, new connections on the server", unit: "ms", ours: connections[ours],
			alternative: baseline, theirs: connections[baseline],
		}),
		b.addScrapes(scrapes),
		b.addMemory(beds[watcher{ours, time.Second}], beds[watcher{sqlExporter, prometheusInterval}]))
}

func (b *bench) addCPU(cpu map[watcher]samples) error {
	second := func(name string) watcher { return watcher{name, time.Second} }
	slow := func(name string) watcher { return watcher{name, prometheusInterval} }
	return cmp.Or(
		b.add(row{
			what: "CPU time per minute, one look per second", unit: "ms", maxRatio: 0.12,
			means: "Watch the leader once a second. This is the CPU time of exporter and database together, per minute.",
			ours:  cpu[second(ours)], alternative: sqlExporter, theirs: cpu[second(sqlExporter)],
		}),
		b.add(row{
			what: "CPU time per minute, one look per second", unit: "ms", means: "The same, beside postgres_exporter.",
			ours: cpu[second(ours)], alternative: postgresExporter, theirs: cpu[second(postgresExporter)],
		}),
		b.add(row{
			what: "CPU time per minute, one look per second", unit: "ms", maxRatio: 1.5,
			means: "The same, beside a Go program that only sends `SELECT 1` once a second.",
			ours:  cpu[second(ours)], alternative: baseline, theirs: cpu[second(baseline)],
		}),
		b.add(row{
			what: "CPU time per minute, one look per second", unit: "ms", maxRatio: 1.2,
			means: "The same, beside a release that does not measure gaps.",
			ours:  cpu[second(ours)], alternative: released, theirs: cpu[second(released)],
		}),
		b.add(row{
			what: "CPU time per minute, one look every 15 s", unit: "ms",
			means: "Watch the leader every 15 seconds, with `--poll.interval=15s`.",
			ours:  cpu[slow(ours)], alternative: sqlExporter, theirs: cpu[slow(sqlExporter)],
		}),
		b.add(row{
			what: "CPU time per minute, one look every 15 s", unit: "ms",
			ours: cpu[slow(ours)], alternative: postgresExporter, theirs: cpu[slow(postgresExporter)],
		}),
	)
}

func (b *bench) addScrapes(scrapes samplesByName) error {
	return cmp.Or(
		b.add(row{
			what: "a scrape, one every 150 ms", unit: "ms", maxRatio: 0.75, means: "Answer a scrape of Prometheus.",
			ours: scrapes[ours], alternative: sqlExporter, theirs: scrapes[sqlExporter],
		}),
		b.add(row{
			what: "a scrape, one every 150 ms", unit: "ms",
			ours: scrapes[ours], alternative: postgresExporter, theirs: scrapes[postgresExporter],
		}),
	)
}

// cpuPerMinute measures the CPU time that each exporter and its server use in one minute, while Prometheus scrapes.
// postgres_exporter looks at the lock when it is scraped, so it is scraped as often as it should look.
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
			if w.name == postgresExporter {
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

// steadyScrapes measures scrapes that are far enough apart for each to get a page of its own.
func (b *bench) steadyScrapes(ctx context.Context, beds map[watcher]*testbed) (samplesByName, error) {
	median := samplesByName{}
	for range b.plan.rounds {
		for _, name := range []string{ours, sqlExporter, postgresExporter} {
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

// addMemory compares the peak memory of two exporters that have run equally long.
func (b *bench) addMemory(us, them *testbed) error {
	peak, err := memoryMiB(us.exporter.PID(), "VmHWM")
	theirs, theirErr := memoryMiB(them.exporter.PID(), "VmHWM")
	if err := errors.Join(err, theirErr); err != nil {
		return fmt.Errorf("peak memory: %w", err)
	}
	return b.add(row{
		what: "peak memory, 1 server", unit: "MiB", maxRatio: 1, means: "Memory of an exporter that watches one server.",
		ours: samples{peak}, alternative: sqlExporter, theirs: samples{theirs},
	})
}
