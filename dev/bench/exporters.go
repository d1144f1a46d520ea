package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// samplesByName maps the name of an exporter or a fault to its samples.
type samplesByName map[string]samples

func (s samplesByName) add(name string, value float64) { s[name] = append(s[name], value) }

// measureExporters measures the server's CPU time, scrapes and the delay of other sessions on servers with many locks.
func measureExporters(ctx context.Context, b *bench) error {
	if err := b.install(ctx, burningPackage); err != nil {
		return err
	}

	beds := make(map[watcher]*testbed)
	defer func() {
		for _, bed := range beds {
			bed.close(context.WithoutCancel(ctx))
		}
	}()
	us, them := watcher{ours, time.Second}, watcher{burningExporter, time.Second}
	scraped := []watcher{us, them, {postgresExporter, prometheusInterval}}
	for _, w := range append([]watcher{{}, {burningExporter, prometheusInterval}}, scraped...) {
		bed, err := b.newTestbed(ctx, w.name, b.plan.locks, w.every)
		if err != nil {
			return err
		}
		beds[w] = bed
	}

	cpu, err := b.netCPU(ctx, beds, cpuTime.ofServer)
	if err != nil {
		return err
	}
	r := row{
		what: fmt.Sprintf("CPU time of the server per minute, polling every 1s, %d locks", b.plan.locks), unit: "ms",
		ours: cpu[us], alternative: them.name, theirs: cpu[them],
	}
	if err := b.add(r, withOrdinaryScrapes(r, cpu)); err != nil {
		return err
	}

	if err := b.compareScrapes(ctx, beds, scraped); err != nil {
		return err
	}
	return b.lockLatency(ctx, beds[us], beds[watcher{}])
}

// compareScrapes compares the scrapes of the first watcher with those of the others.
func (b *bench) compareScrapes(ctx context.Context, beds map[watcher]*testbed, scraped []watcher) error {
	median := samplesByName{}
	for range b.plan.rounds {
		for _, w := range scraped { // in turns, so that other load affects all
			took, err := b.scrapes(ctx, beds[w].url)
			if err != nil {
				return err
			}
			median.add(w.name, quantile(took, 0.5))
		}
	}

	var rows []row
	for _, w := range scraped[1:] {
		rows = append(rows, row{
			what: fmt.Sprintf("A scrape, %d locks", b.plan.locks), unit: "ms",
			ours: median[scraped[0].name], alternative: w.name, theirs: median[w.name],
		})
	}
	return b.add(rows...)
}

// cpuTime is the CPU time of an exporter and of its server.
type cpuTime struct {
	exporter, server time.Duration
	ended            time.Duration // of the server's processes that have ended, such as closed connections
}

func (t cpuTime) total() time.Duration    { return t.exporter + t.ofServer() }
func (t cpuTime) ofServer() time.Duration { return t.server + t.ended }

func (t cpuTime) since(earlier cpuTime) cpuTime {
	return cpuTime{t.exporter - earlier.exporter, t.server - earlier.server, t.ended - earlier.ended}
}

func (bed *testbed) cpu() (now cpuTime, err error) {
	if bed.exporter != nil {
		if now.exporter, err = cpuOf(bed.exporter.PID()); err != nil {
			return now, err
		}
	}
	now.server, now.ended, err = cpuOfServer(bed.postmaster)
	return now, err
}

// cpuDuring returns the CPU time that was used during work.
func (bed *testbed) cpuDuring(work func() error) (used cpuTime, err error) {
	before, err := bed.cpu()
	if err != nil {
		return used, err
	}
	if err := work(); err != nil {
		return used, err
	}
	after, err := bed.cpu()
	return after.since(before), err
}

// polls contains the total duration of the exporter's polls and the time when one last read pg_locks.
type polls struct{ seconds, end float64 }

// shareSince returns the percentage of time that the exporter spent on polls.
func (p polls) shareSince(earlier polls) float64 {
	if p.end <= earlier.end {
		return 0
	}
	return 100 * (p.seconds - earlier.seconds) / (p.end - earlier.end)
}

// pollsOn reads polls from a metrics page.
func pollsOn(page string) (p polls, err error) {
	if p.seconds, err = valueOf(page, "leader_exporter_poll_duration_seconds_sum"); err != nil {
		return p, err
	}
	p.end, err = valueOf(page, "leader_exporter_pg_locks_read_timestamp_seconds")
	return p, err
}

// valueOf returns the value of the first sample with this name.
func valueOf(page, name string) (float64, error) {
	_, rest, ok := strings.Cut(page, "\n"+name)
	if !ok {
		return 0, fmt.Errorf("%s is missing on the metrics page", name)
	}
	line, _, _ := strings.Cut(rest, "\n")
	return strconv.ParseFloat(line[strings.LastIndexByte(line, ' ')+1:], 64)
}
