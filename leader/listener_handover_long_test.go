//go:build long

package leader_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// handovers is the number of handovers per test.
const handovers = 20

// handoverTest has three replicas on a real server. One of them leads.
type handoverTest struct {
	history  *electioncheck.History
	replicas []*replica
}

func newHandoverTest(t *testing.T, checkInterval time.Duration, configure ...func(*leader.Config)) *handoverTest {
	t.Helper()
	db := pgtest.Database(t)
	c := &handoverTest{history: &electioncheck.History{}}
	for i := range 3 {
		registered := func(config *leader.Config) { config.Registerer = c.history.Registerer(fmt.Sprint(i)) }
		r := newReplica(t, db.Pool(t), checkInterval, append(configure, registered)...)
		c.replicas = append(c.replicas, r)
		if i == 0 {
			r.run(t)
			awaitLeader(t, r)
		}
	}
	return c
}

// startStandby runs the replica and waits until it is a standby. If listens is true, it also waits until the replica
// listens for a release.
func (c *handoverTest) startStandby(t *testing.T, r *replica, listens bool) {
	t.Helper()
	enough := r.pool.Stat().AcquireCount() + 1
	if listens {
		enough++ // it asks again after it has started to listen
	}
	r.run(t)
	pgtest.Eventually(t, maxWait, "the replica is a standby", func() (bool, string) {
		stat := r.pool.Stat()
		return stat.AcquireCount() >= enough && stat.AcquiredConns() == 0,
			fmt.Sprintf("%d attempts; log:\n%s", stat.AcquireCount(), strings.Join(r.logs.With(""), "\n"))
	})
}

// handOverOnce releases the leader's lock and returns how long it took until another replica led.
func (c *handoverTest) handOverOnce(t *testing.T, release func(*replica)) time.Duration {
	t.Helper()
	from := leaders(c.replicas)[0]
	seen, begin := len(c.history.Events()), time.Now()
	release(from)
	var took time.Duration
	pgtest.Eventually(t, maxWait, "another replica leads", func() (bool, string) {
		for _, e := range c.history.Events()[seen:] {
			if e.Kind == electioncheck.TermBegan {
				took = e.At.Sub(begin)
				return true, ""
			}
		}
		return false, fmt.Sprint(c.history.Events()[seen:])
	})
	if from.IsLeader() {
		t.Error("the replica that released the lock leads again")
	}
	return took
}

// measureHandovers hands over repeatedly, each time with two standbys. It returns the sorted times.
func (c *handoverTest) measureHandovers(t *testing.T, listens bool, release func(*replica)) []time.Duration {
	t.Helper()
	for _, r := range c.replicas[1:] {
		c.startStandby(t, r, listens)
	}
	var times []time.Duration
	for range handovers {
		from := leaders(c.replicas)[0]
		times = append(times, c.handOverOnce(t, release))
		from.stop() // after a step-down too, so that it checks at once and not an interval later
		<-from.returned
		c.startStandby(t, from, listens)
	}
	slices.Sort(times)
	return times
}

func cleanStop(r *replica) { r.stop() }

// rareChecks is so long that only the notification can explain a quick handover, however busy the machine is.
const rareChecks = time.Minute

// R10, R24: With WakeOnRelease, a standby takes over from a clean stop in less than 1 % of an interval.
func TestFaultHandoverAfterCleanStopWithWakeOnRelease(t *testing.T) {
	const checkInterval = rareChecks
	times := newHandoverTest(t, checkInterval, wakeOnRelease).measureHandovers(t, true, cleanStop)
	requireFastHandovers(t, "clean stop", checkInterval, times)
}

// R23, R24: With WakeOnRelease, a standby takes over after a step-down in less than 1 % of an interval.
func TestFaultHandoverAfterStepDownWithWakeOnRelease(t *testing.T) {
	const checkInterval = rareChecks
	times := newHandoverTest(t, checkInterval, wakeOnRelease).measureHandovers(t, true, func(r *replica) {
		if err := r.StepDown(t.Context(), 0); err != nil {
			t.Error(err)
		}
	})
	requireFastHandovers(t, "step-down", checkInterval, times)
}

// requireFastHandovers fails the test if the median is above 1 % of the interval, or the longest time above one
// interval.
func requireFastHandovers(t *testing.T, name string, checkInterval time.Duration, times []time.Duration) {
	t.Helper()
	median, worst := times[len(times)/2], times[len(times)-1]
	fmt.Printf("handover: %s with WakeOnRelease: median %v, worst %v of %d\n", name, median, worst, len(times))
	if median >= checkInterval/100 || worst > checkInterval {
		t.Errorf("handovers took %v, want a median of less than %v", times, checkInterval/100)
	}
}

// R10: Without WakeOnRelease, a standby takes over at its next check.
func TestFaultHandoverWithoutWakeOnRelease(t *testing.T) {
	const checkInterval = 300 * time.Millisecond
	times := newHandoverTest(t, checkInterval).measureHandovers(t, false, cleanStop)
	median, worst := times[len(times)/2], times[len(times)-1]
	fmt.Printf("handover: clean stop without WakeOnRelease: median %.2f, worst %.2f intervals of %d\n",
		median.Seconds()/checkInterval.Seconds(), worst.Seconds()/checkInterval.Seconds(), len(times))
	if median > checkInterval || worst > checkInterval+slack {
		t.Errorf("handovers took %v, want at most %v", times, checkInterval)
	}
}
