//go:build long

package leader_test

import (
	"bytes"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/testapp"
)

func (s *processElection) sleep(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-s.t.Context().Done():
	}
}

// realChaos is an election whose leader gets its faults at each point of the job in turn.
type realChaos struct {
	*processElection
	struck int // faults of a leader so far
}

func (s *realChaos) inject(f injection) (heal func(), done bool) {
	if f.replica == s.leader() || f.fault == electioncheck.Terminated || f.fault == electioncheck.ServerRestart {
		points := testapp.Points()
		point := points[s.struck%len(points)]
		// An earlier fault may keep the job from running.
		if release, err := s.service.Hold(s.t.Context(), point, measuredInterval/2); err == nil {
			defer release()
			s.t.Log("the next fault strikes", point)
			s.struck++
		}
	}
	return s.cause(f)
}

// Variants of faults that only the test of the bounds injects. A chaos test picks 0 or 1.
const (
	untold    = 2 // of Terminated: the leader learns of it only when it sends its next check
	commitCut = 2 // of Isolated: only the lock session ends, so the server keeps the transaction of the job open
)

// cause causes and records the fault, as [target] describes it. The fault has taken effect when it returns.
func (s *processElection) cause(f injection) (heal func(), done bool) {
	switch f.fault {
	case electioncheck.Terminated:
		if f.variant == untold {
			return s.endSessionsSilently(s.replicas[f.replica]), true
		}
		return nil, s.terminate()
	case electioncheck.ServerRestart:
		return s.stopServer(f), true
	}
	r := s.replicas[f.replica]
	healed := s.history.BeginFault(r.config.Name, f.fault)
	begun := time.Now()
	var undo func()
	switch f.fault {
	case electioncheck.CleanStop:
		r.signal(syscall.SIGTERM)
		s.awaitNoTerm(r.config.Name, begun)
		undo = func() {
			r.awaitExit()
			r.start()
		}
	case electioncheck.StepDown:
		r.signal(syscall.SIGUSR1)
		s.awaitNoTerm(r.config.Name, begun)
		undo = func() { s.sleep(r.config.Cooldown) }
	case electioncheck.Partition:
		r.proxy.Cut()
		undo = r.proxy.Heal
		if f.variant == 0 { // the host loses power
			r.kill()
			undo = func() {
				r.proxy.Heal()
				r.start()
			}
		}
	case electioncheck.Isolated:
		undo = r.proxy.Heal
		if f.variant != commitCut {
			r.proxy.Isolate()
			break
		}
		r.proxy.Cut()
		holder, _ := s.watcher.holder()
		if _, err := s.admin.Exec(s.t.Context(), "SELECT pg_terminate_backend($1)", int32(holder.PID)); err != nil {
			s.t.Error(err)
		}
	case electioncheck.Pause:
		r.signal(syscall.SIGSTOP)
		return func() {
			healed() // record the end first, because the process may act at once
			r.signal(syscall.SIGCONT)
		}, true
	case electioncheck.Kill:
		r.kill()
		undo = r.start
	}
	return func() {
		undo()
		healed()
	}, true
}

// terminate ends the backend that holds the lock, if there is one.
func (s *processElection) terminate() bool {
	conn, err := s.admin.Acquire(s.t.Context())
	if err != nil {
		return false
	}
	defer conn.Release()
	holder, held := s.watcher.holder()
	if !held {
		return false
	}
	defer s.history.BeginFault(holder.Name, electioncheck.Terminated)()
	if _, err := conn.Exec(s.t.Context(), "SELECT pg_terminate_backend($1)", int32(holder.PID)); err != nil {
		s.t.Error(err)
	}
	return true
}

// endSessionsSilently ends the sessions of the leader and hides that. heal waits for the leader's next check, and then
// closes its connections. That is what a client sees after the machine of the server has restarted.
func (s *processElection) endSessionsSilently(r *replicaProcess) (heal func()) {
	begun := time.Now()
	s.history.BeginFault(r.config.Name, electioncheck.Terminated)()
	r.proxy.Isolate()
	r.proxy.Record()
	before := len(r.proxy.Sent())
	return func() {
		defer r.proxy.Heal()
		pgtest.Eventually(s.t, maxWait, "the leader sends a check", func() (bool, string) {
			_, ended := s.termEnd(r.config.Name, begun) // a check that was on its way times out instead
			return ended || bytes.Contains(r.proxy.Sent()[before:], []byte("SELECT 1\x00")), r.config.Name
		})
	}
}

// stopServer stops the server with a fast or an immediate shutdown.
func (s *processElection) stopServer(f injection) (heal func()) {
	healed := s.history.BeginFault("", electioncheck.ServerRestart)
	mode := pgserver.Fast
	if f.variant == 0 {
		mode = pgserver.Immediate
	}
	if err := s.server.Stop(mode); err != nil {
		s.t.Error(err)
	}
	return func() {
		if err := s.server.Start(s.t.Context()); err != nil {
			s.t.Fatal(err)
		}
		healed()
	}
}

// R8, R9, R10, R20, R21, R22, R23, R24: An election of five processes keeps its guarantees while random faults hit
// them. Afterwards the job succeeds again, also if a machine then fails for good inside its transaction.
func TestChaosReal(t *testing.T) {
	seconds := numberFromEnv(t, "LEADER_CHAOS_SECONDS", 20)
	seed := chaosSeed(t, fmt.Sprintf("make chaos SECONDS=%d", seconds))
	s := newProcessElection(t)
	s.startReplicas(chaosReplicas, func(i int, c *processConfig) { c.WakeOnRelease = i%2 == 1 }) // as in a rolling update
	c := newChaosRun(seed, measuredInterval, &realChaos{processElection: s}, electioncheck.Faults()...)
	c.log = t.Logf
	c.run(t.Context(), time.Duration(seconds)*time.Second)
	healed := s.requireWork("the end of all faults", s.lastEvent(electioncheck.FaultEnded).At, 0)
	lasting := s.takeOver(injection{fault: electioncheck.Partition, variant: 0}, testapp.InTransaction)[workSucceeds]
	report := s.check(measuredInterval, slack+s.watcher.slowestPoll())
	fmt.Printf("chaos: %d s of real processes\n%v", seconds, report)
	fmt.Printf("the job succeeded %.2f intervals after the end of all faults, and %.2f after a power loss, of %d\n",
		inIntervals(healed), inIntervals(lasting), testapp.ResumeIntervals)
	const allFaults = 60 // seconds after which each kind of fault has occurred
	if seconds < allFaults {
		requireEvents(t, report, nil)
		return
	}
	requireEvents(t, report, electioncheck.Faults())
}
