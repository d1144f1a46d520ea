// Command bench compares leader-exporter and the leader package with their alternatives. It prints Markdown
// tables with the results and their ratios.
//
// It is in the dev module, so that client-go does not affect the dependency versions of the main module (ADR 24).
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"k8s.io/klog/v2"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	status := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(status)
}

// plan defines how much a run measures.
type plan struct {
	rounds    int           // samples per measurement
	scrapes   int           // maximum number of scrapes per round
	scraping  time.Duration // maximum duration of the scrapes of a round
	minute    time.Duration // how long to measure CPU time; a multiple of the scrape interval of 15 s
	latency   time.Duration // how long to measure lock latency per round; includes a reading of pg_locks
	locks     int           // additional advisory locks on a busy server
	manyLocks int           // the same, for the time until the exporter notices that the leader is gone
	losses    int           // samples of a loss of the leader, where they take little time
	takeovers int           // samples of each fault
	targets   int           // of one exporter
	terms     int           // in a full history
	views     int           // of the status page
	refresh   time.Duration // between two views, as in status.js
	standbys  int
	window    time.Duration // how long to measure the CPU time of standbys
	lossPoll  time.Duration // poll interval while the leader is lost
	benchTime string        // -benchtime of the Go benchmarks
}

func fullPlan() plan {
	return plan{
		rounds: 3, scrapes: 500, scraping: 2 * time.Second, minute: time.Minute, latency: 17 * time.Second,
		locks: 100_000, manyLocks: 1_000_000, losses: 9, takeovers: 500, targets: 500, standbys: 300,
		window: 10 * time.Second, benchTime: "300ms", lossPoll: time.Second,
		terms: 100_000, views: 10, refresh: 2 * time.Second,
	}
}

// smokePlan runs every measurement as briefly as possible.
func smokePlan() plan {
	return plan{
		rounds: 1, scrapes: 5, scraping: 200 * time.Millisecond, minute: time.Second, latency: 200 * time.Millisecond,
		locks: 100, manyLocks: 100, losses: 1, targets: 3, standbys: 3, window: time.Second, benchTime: "1x",
		lossPoll: 100 * time.Millisecond,
		terms:    100, views: 1, takeovers: 1,
	}
}

// part is a group of measurements that can run on its own.
type part struct {
	name    string
	measure func(ctx context.Context, b *bench) error
}

func parts() []part {
	return []part{
		{"freshness", measureFreshness},
		{"loss", measureLoss},
		{"exporters", measureExporters},
		{"busy", measureBusy},
		{"memory", measureMemory},
		{"reading", measureJobs},
		{"history", measureHistory},
		{"hostile", measureHostile},
		{"scale", measureScale},
		{"bundle", measureBundle},
		{"elector", measureElector},
		{"guard", measureGuard},
		{"schedule", measureSchedule},
		{"pool", measurePool},
		{"handover", measureHandover},
		{"standbys", measureStandbys},
		{"rules", measureRules},
	}
}

// run runs the command and returns its exit code: 0 if all measurements succeeded, 1 if one failed, 2 for a usage
// error. A missed target is reported, but does not change the exit code.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	flags.SetOutput(stderr)
	short := flags.Bool("smoke", false, "run every part as briefly as possible, to check that it works")
	only := flags.String("parts", "",
		"comma-separated `list` of parts to run: "+strings.Join(names(), ", ")+" (default all)")
	update := flags.String("update", "",
		"also replace the tables of these parts in this `file`, and in "+maintainersPage+" beside it")
	baselineDSN := flags.String("baseline", "",
		"only run SELECT 1 every second on the server at this `DSN`; used internally")
	if err := flags.Parse(args); err != nil {
		return 2
	}
	if *baselineDSN != "" {
		if err := runBaseline(ctx, *baselineDSN); err != nil {
			fmt.Fprintf(stderr, "bench: -baseline: %v\n", err)
			return 1
		}
		return 0
	}
	wanted := parts()
	if *only != "" {
		var err error
		if wanted, err = selected(strings.Split(*only, ",")); err != nil {
			fmt.Fprintf(stderr, "bench: -parts: %v\n", err)
			return 2
		}
	}
	klog.SetSlogLogger(slog.New(slog.DiscardHandler)) // client-go logs an error for each fault
	b := &bench{plan: fullPlan(), progress: stderr, output: stdout, page: *update, separateRun: *only != ""}
	if *short {
		b.plan = smokePlan()
	}
	if err := b.run(ctx, wanted); err != nil {
		fmt.Fprintf(stderr, "bench: %v\n", err)
		return 1
	}
	return 0
}

// names returns the names of all parts.
func names() (all []string) {
	for _, p := range parts() {
		all = append(all, p.name)
	}
	return all
}

// selected returns the parts with these names.
func selected(wanted []string) (found []part, err error) {
	for _, name := range wanted {
		before := len(found)
		for _, p := range parts() {
			if p.name == name {
				found = append(found, p)
			}
		}
		if len(found) == before {
			return nil, fmt.Errorf("unknown part %q", name)
		}
	}
	return found, nil
}
