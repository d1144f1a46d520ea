//go:build long

package leader_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
)

// chaosReplicas is the number of replicas in a chaos test.
const chaosReplicas = 5

// injection is one fault of a chaos test.
type injection struct {
	fault    electioncheck.Fault
	replica  int           // with the fault; ignored if the fault hits the server or the leader
	duration time.Duration // until the fault ends
	variant  int           // 0 or 1, for faults that can happen in two ways
}

// target is an election into which a chaos test injects faults.
type target interface {
	// inject causes and records the fault. heal ends it, and is nil if the fault ends by itself. done is false if the
	// fault is not possible now.
	inject(f injection) (heal func(), done bool)
	// leader returns the index of the replica that holds the lock, or -1.
	leader() int
	sleep(d time.Duration)
}

// chaosRun injects random faults into an election for a given time. Each replica has at most one fault at a time. At
// the end, all faults are healed.
type chaosRun struct {
	random     *rand.Rand
	interval   time.Duration
	faults     []electioncheck.Fault
	target     target
	resolution time.Duration // the times between injections are multiples of it

	healing []healing
	log     func(format string, args ...any)
}

// healing ends a fault at a given time.
type healing struct {
	at        time.Time
	injection injection
	heal      func()
}

// newChaosRun returns a chaosRun that derives all random choices from the seed. The same seed gives the same choices,
// but not the same leaders.
func newChaosRun(seed uint64, interval time.Duration, to target, faults ...electioncheck.Fault) *chaosRun {
	return &chaosRun{
		random:     rand.New(rand.NewPCG(seed, seed)), //nolint:gosec // it has to be replayable, not secret
		interval:   interval,
		faults:     faults,
		target:     to,
		resolution: time.Millisecond,
		log:        func(string, ...any) {},
	}
}

func (c *chaosRun) run(ctx context.Context, length time.Duration) {
	for end := time.Now().Add(length); time.Now().Before(end) && ctx.Err() == nil; {
		c.sleepUntil(time.Now().Add(c.randomDuration(4)))
		f := injection{
			fault:    c.faults[c.random.IntN(len(c.faults))],
			replica:  c.random.IntN(chaosReplicas),
			duration: c.randomDuration(7),
			variant:  c.random.IntN(2),
		}
		if leader := c.target.leader(); c.random.IntN(2) == 0 && leader >= 0 {
			f.replica = leader // without this, most faults would hit standbys
		}
		if c.hasFault(f) {
			continue
		}
		heal, done := c.target.inject(f)
		if done {
			c.log("%s of %d for %v", f.fault, f.replica, f.duration)
		}
		if heal != nil {
			c.healing = append(c.healing, healing{at: time.Now().Add(f.duration), injection: f, heal: heal})
		}
	}
	c.sleepUntil(time.Now().Add(10 * c.interval))
}

// randomDuration returns a random time of at most this many intervals. Half of the results are short, because most
// changes happen soon after a fault.
func (c *chaosRun) randomDuration(intervals float64) time.Duration {
	if c.random.IntN(2) == 0 {
		intervals /= 3
	}
	return time.Duration(c.random.Float64() * intervals * float64(c.interval)).Truncate(c.resolution)
}

// hasFault reports whether the replica already has a fault. A server restart is a fault of all replicas.
func (c *chaosRun) hasFault(f injection) bool {
	return slices.ContainsFunc(c.healing, func(h healing) bool {
		if f.fault == electioncheck.ServerRestart || h.injection.fault == electioncheck.ServerRestart {
			return h.injection.fault == electioncheck.ServerRestart
		}
		return h.injection.replica == f.replica
	})
}

// sleepUntil sleeps, and heals each fault when its time has come.
func (c *chaosRun) sleepUntil(end time.Time) {
	for {
		next, at := -1, end
		for i, h := range c.healing {
			if h.at.Before(at) {
				next, at = i, h.at
			}
		}
		c.target.sleep(time.Until(at))
		if next < 0 {
			return
		}
		h := c.healing[next]
		c.healing = append(c.healing[:next], c.healing[next+1:]...)
		h.heal()
	}
}

// requireEvents fails the test if the election had too few events to prove anything.
func requireEvents(t *testing.T, report electioncheck.Report, faults []electioncheck.Fault) {
	t.Helper()
	if report.Terms < 2 || report.Jobs == 0 || report.Increments == 0 || report.Grants < 2 || report.LongestFree == 0 {
		t.Errorf("too few events:\n%v", report)
	}
	for _, fault := range faults {
		if report.Faults[fault].Count == 0 {
			t.Errorf("no fault %q in the whole run", fault)
		}
	}
}

// numberFromEnv returns a number from the environment. `make chaos SECONDS=600 SEED=7` sets such numbers.
func numberFromEnv(t *testing.T, name string, defaultValue uint64) uint64 {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return defaultValue
	}
	value, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s=%s: want a whole number", name, text)
	}
	return value
}

// chaosSeed returns the seed of this run, and prints the command that repeats it.
func chaosSeed(t *testing.T, command string) uint64 {
	t.Helper()
	seed := numberFromEnv(t, "LEADER_CHAOS_SEED", uint64(time.Now().UnixNano()))
	fmt.Printf("chaos: seed %d; repeat with: %s SEED=%d\n", seed, command, seed)
	return seed
}
