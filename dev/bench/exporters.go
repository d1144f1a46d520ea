package main

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// samplesByName maps the name of an exporter or a fault to its samples.
type samplesByName map[string]samples

func (s samplesByName) add(name string, value float64) { s[name] = append(s[name], value) }

// measureExporters measures scrapes and the delay of other sessions on servers with many locks. Before that, it
// measures what a busy holder costs.
func measureExporters(ctx context.Context, b *bench) error {
	if err := b.busyHolder(ctx); err != nil {
		return err
	}
	beds := make(map[string]*testbed)
	defer func() {
		for _, bed := range beds {
			bed.close(context.WithoutCancel(ctx))
		}
	}()
	for _, name := range []string{"", ours, postgresExporter} {
		bed, err := b.newTestbed(ctx, name, b.plan.locks, 0)
		if err != nil {
			return err
		}
		beds[name] = bed
	}
	median := samplesByName{}
	for range b.plan.rounds {
		for _, name := range []string{ours, postgresExporter} { // in turns, so that other load affects both
			took, err := b.scrapes(ctx, beds[name].url)
			if err != nil {
				return err
			}
			median.add(name, quantile(took, 0.5))
		}
	}
	return cmp.Or(b.add(row{
		what: fmt.Sprintf("A scrape, %d locks", b.plan.locks), unit: "ms",
		ours: median[ours], alternative: postgresExporter, theirs: median[postgresExporter],
	}), b.lockLatency(ctx, beds[ours], beds[""]))
}

// cpuTime is the CPU time of an exporter and of its server.
type cpuTime struct {
	exporter, server time.Duration
	ended            time.Duration // of the server's processes that have ended, such as closed connections
}

func (t cpuTime) total() time.Duration { return t.exporter + t.server + t.ended }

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
