//go:build long

package leader_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

const (
	// sweepInterval is the CheckInterval. The test pauses a leader at each of its phases.
	sweepInterval = 300 * time.Millisecond
	phases        = 12
	// pauseIntervals is the length of a pause in intervals.
	pauseIntervals = 6
)

// pauseTest is an election whose leader calls Do all the time.
type pauseTest struct{ *processElection }

func newPauseTest(t *testing.T) *pauseTest {
	t.Helper()
	s := &pauseTest{newProcessElection(t)}
	for i := range 3 {
		begin := time.Now()
		r := s.start(processConfig{CheckInterval: sweepInterval, WakeOnRelease: i%2 == 1, JobInterval: 2 * time.Millisecond})
		if i == 0 {
			s.awaitOther("")
		} else {
			s.awaitRefusal(r.config.Name, begin)
		}
	}
	return s
}

// replicaNamed returns the replica with this name.
func (s *pauseTest) replicaNamed(name string) *replicaProcess {
	return s.replicas[slices.IndexFunc(s.replicas, func(r *replicaProcess) bool { return r.config.Name == name })]
}

// awaitRefusal waits until the replica has asked for the lock after since, and another one has it.
func (s *pauseTest) awaitRefusal(name string, since time.Time) {
	s.t.Helper()
	pgtest.Eventually(s.t, maxWait, name+" asks for the lock but does not get it", func() (bool, string) {
		var asked int
		err := s.admin.QueryRow(s.t.Context(), `SELECT count(*) FROM pg_stat_activity
			WHERE application_name = $1 AND state = 'idle' AND query LIKE '%pg_try_advisory_lock%' AND query_start > $2`,
			name, since).Scan(&asked)
		holder, held := s.watcher.holder()
		return asked > 0 && held && holder.Name != name, fmt.Sprint(asked, err, holder)
	})
}

// awaitOther waits until another replica holds the lock, and returns it.
func (s *pauseTest) awaitOther(other string) (held lockHolder) {
	s.t.Helper()
	pgtest.Eventually(s.t, maxWait, "a replica holds the lock", func() (bool, string) {
		var holds bool
		held, holds = s.watcher.holder()
		return holds && held.Name != other, fmt.Sprint(held)
	})
	return held
}

// awaitCheck waits for the leader's next check and returns when the server received it. It returns false if the
// leader's session has ended.
func (s *pauseTest) awaitCheck(leader lockHolder) (at time.Time, ok bool) {
	s.t.Helper()
	begin := time.Now()
	pgtest.Eventually(s.t, maxWait, "a check of the leader", func() (bool, string) {
		var query string
		err := s.admin.QueryRow(s.t.Context(), "SELECT query_start, query FROM pg_stat_activity WHERE pid = $1",
			int32(leader.PID)).Scan(&at, &query)
		ok = err == nil
		return errors.Is(err, pgx.ErrNoRows) || query == "SELECT 1" && at.After(begin), fmt.Sprint(query, at, err)
	})
	return at, ok
}

// pauseAt stops the leader's process at the given time after a check. It tries again if a thread was running. Such a
// thread could have started a job that is not in the history yet.
func (s *pauseTest) pauseAt(after time.Duration) (*replicaProcess, time.Time) {
	s.t.Helper()
	for {
		leader := s.awaitOther("")
		checked, ok := s.awaitCheck(leader)
		if !ok {
			continue // the leader lost its session on a busy machine
		}
		due := checked.Add(after)
		for time.Until(due) < 0 {
			due = due.Add(sweepInterval)
		}
		<-time.After(time.Until(due)) // wait for a phase of the interval, not for an event
		r := s.replicaNamed(leader.Name)
		stopped := time.Now()
		r.signal(syscall.SIGSTOP)
		if s.isInSystemCalls(r.process.PID()) {
			s.history.Record(electioncheck.Event{
				At: stopped, Kind: electioncheck.FaultBegan, Replica: leader.Name, Fault: electioncheck.Pause,
			})
			return r, stopped
		}
		r.signal(syscall.SIGCONT)
	}
}

// isInSystemCalls waits until the process has stopped. It reports whether all its threads were in system calls.
func (s *pauseTest) isInSystemCalls(pid int) bool {
	s.t.Helper()
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid))
	if err != nil || len(threads) == 0 {
		s.t.Fatalf("process %d has no threads: %v", pid, err)
	}
	inCalls := true
	for _, thread := range threads {
		pgtest.Eventually(s.t, maxWait, "the thread is stopped", func() (bool, string) {
			stat, err := os.ReadFile(thread + "/stat")
			return os.IsNotExist(err) || strings.Contains(string(stat), ") T "), string(stat)
		})
		call, err := os.ReadFile(thread + "/syscall") // "-1 …" or "running" if it was in no call
		inCalls = inCalls && err == nil && call[0] >= '0' && call[0] <= '9'
	}
	return inCalls
}

// pauseLeader pauses the leader for six intervals, and another replica takes over. In every second phase, the process
// hears late that its session has ended. Then only the age of its last check keeps it from starting a job.
func (s *pauseTest) pauseLeader(phase int) {
	s.t.Helper()
	leader, stopped := s.pauseAt(time.Duration(phase) * sweepInterval / phases)
	name := leader.config.Name
	if phase%2 == 1 {
		leader.proxy.Delay(pauseIntervals / 2 * sweepInterval)
	}
	s.awaitOther(name)
	<-time.After(time.Until(stopped.Add(pauseIntervals * sweepInterval)))
	leader.proxy.Delay(0)
	resumed := time.Now()
	s.history.Record(electioncheck.Event{Kind: electioncheck.FaultEnded, Replica: name, Fault: electioncheck.Pause})
	leader.signal(syscall.SIGCONT)
	s.awaitRefusal(name, resumed)
}

// R9, R21, R22: A leader that was paused for six intervals starts no job in its old term, although it calls Do all the
// time. Another replica leads within five intervals.
func TestFaultPausedLeaderStartsNoJobAfterwards(t *testing.T) {
	s := newPauseTest(t)
	for phase := range phases {
		s.pauseLeader(phase)
	}
	fmt.Printf("pause: %d pauses of %d intervals\n%v", phases, pauseIntervals, s.check(sweepInterval, slack))
}
