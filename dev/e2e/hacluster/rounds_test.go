//go:build long

package hacluster_test

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/dev/e2e/hacluster"
	"github.com/plexsphere/leader-exporter/internal/testing/testapp"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// run is a test run. It belongs to the goroutine of the test.
type run struct {
	out         io.Writer
	begin       time.Time
	cluster     *hacluster.Cluster
	deployments []*deployment
	prometheus  string // address

	watchesEachNode bool          // for the first deployment, Prometheus scrapes an exporter on each node instead
	rulesInterval   time.Duration // the scrape interval that the rules are made for, if it exceeds the real one
}

// After each fault of a failover cluster, a replica leads and its job succeeds soon, no late
// transaction survives, and the exporter tells the truth.
func TestHARounds(t *testing.T) {
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	rounds, seed := number(t, "LEADER_HA_ROUNDS", 4), number(t, "LEADER_HA_SEED", time.Now().Unix())
	r := &run{out: t.Output(), begin: time.Now()}
	r.say("to repeat this run: make test-ha ROUNDS=%d SEED=%d", rounds, seed)
	r.start(ctx, t)
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	var left []fault
	for i := range rounds {
		if len(left) == 0 { // each fault comes once before any comes again
			left = faults()
			random.Shuffle(len(left), func(i, j int) { left[i], left[j] = left[j], left[i] })
		}
		r.say("round %d of %d: %s", i+1, rounds, left[0].name)
		t.Run(left[0].name, func(t *testing.T) {
			r.play(ctx, t, left[0], int(i))
		})
		left, r.out = left[1:], t.Output()
		if ctx.Err() != nil {
			t.Fatal(context.Cause(ctx))
		}
	}
	r.say("the largest values of %d rounds with seed %d:\n%s", rounds, seed, heading)
	for _, d := range r.deployments {
		fmt.Fprintln(r.out, d.maxima.row(d.name))
	}
	r.printWorst(false, "with at most one primary")
	r.printWorst(true, "while the old primary went on")
}

func (r *run) printWorst(twoPrimaries bool, when string) {
	if _, happened := r.deployments[0].worst[twoPrimaries]; !happened {
		return
	}
	r.say("the worst times in check intervals after new connections reached the primary, %s:", when)
	in := func(d time.Duration) float64 { return float64(d) / float64(checkInterval) }
	for _, d := range r.deployments {
		worst := d.worst[twoPrimaries]
		noLeader, noWrite := d.limits(twoPrimaries)
		fmt.Fprintf(r.out, "%-11s a replica leads after %.1f of %.0f", d.name, in(worst.noLeader.Duration), in(noLeader))
		if !d.busy {
			fmt.Fprintf(r.out, ", the job succeeds after %.1f of %.0f", in(worst.noWrite.Duration), in(noWrite))
		}
		fmt.Fprintln(r.out)
	}
}

func number(t *testing.T, variable string, otherwise int64) int64 {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return otherwise
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", variable, err)
	}
	return n
}

func (r *run) say(format string, args ...any) {
	fmt.Fprintf(r.out, "%5.0fs  %s\n", time.Since(r.begin).Seconds(), fmt.Sprintf(format, args...))
}

// start starts the cluster, the deployments and what monitors them. They run until the test ends.
func (r *run) start(ctx context.Context, t *testing.T) {
	t.Helper()
	r.say("starting the cluster")
	var err error
	if r.cluster, err = hacluster.Start(ctx); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	const database = "postgres"
	if err := execute(ctx, r.cluster.Cutting(database), schema); err != nil {
		t.Fatal(err)
	}
	r.deployments = []*deployment{
		{name: "cutting", lock: r.cluster.Cutting(database)},
		{name: "keeping", lock: r.cluster.Keeping(database)},
		{name: "session", lock: r.cluster.Pooled("session")},
		{
			name: "transaction", lock: r.cluster.Keeping(database),
			work: r.cluster.Pooled("transaction") + "&default_query_exec_mode=exec",
		},
		{name: "full-pool", lock: r.cluster.Keeping(database), busy: true},
	}
	for _, d := range r.deployments {
		d.service = testapp.NewService(t, r.cluster.Cutting(database))
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	for i, d := range r.deployments {
		d.key = lockkey.Pair(707562661, int32(i+1))
		d.start(ctx, t, &running)
	}
	if err := r.startMonitor(t); err != nil {
		t.Fatal(err)
	}
	for _, d := range r.deployments {
		running.Go(func() { d.watch(ctx) })
		running.Go(func() { d.watchOverlap(ctx) })
	}
	if err := r.settle(ctx); err != nil {
		t.Fatal(err)
	}
}
