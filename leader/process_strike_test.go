//go:build long

package leader_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/testapp"
)

// takeOver causes the fault on the leader while its job is at the point. It returns how long it took until the next
// term began, and until the job succeeded in it. After a server restart, both times start when the server is back.
//
// Other faults last until the job has succeeded, because their end would free what the old leader has left behind.
func (s *processElection) takeOver(f injection, point testapp.Point) (led, worked time.Duration) {
	release, err := s.service.Hold(s.t.Context(), point, maxWait)
	if err != nil {
		s.t.Fatal(err)
	}
	defer release()
	if f.replica = s.leader(); f.replica < 0 {
		s.t.Fatal("nobody holds the lock")
	}
	begun, oldFence := time.Now(), s.lastEvent(electioncheck.JobBegan).Fence
	heal, done := s.cause(f)
	if !done {
		s.t.Fatal("the fault was not possible")
	}
	release()
	from := begun
	if f.fault == electioncheck.ServerRestart {
		s.sleep(f.duration)
		heal()
		from, heal = time.Now(), nil
	}
	led = max(0, s.awaitTerm(begun).Sub(from)) // a replica can notice first that the server is back
	worked = s.requireWork(fmt.Sprintf("the fault %q %s", f.fault, point), from, oldFence)
	if heal != nil {
		s.sleep(time.Until(begun.Add(f.duration)))
		heal()
	}
	return led, worked
}

// requireWork checks that the job succeeds within the bound after from, with a higher fence than oldFence. It returns
// how long that took, including the period and the run time of the job.
func (s *processElection) requireWork(cause string, from time.Time, oldFence uint64) time.Duration {
	s.t.Helper()
	var took time.Duration
	pgtest.Eventually(s.t, maxWait, "the job succeeds after "+cause, func() (bool, string) {
		first, found := s.service.Store.First(func(w testapp.Write) bool { return w.At.After(from) && w.Fence > oldFence })
		took = first.At.Sub(from)
		return found, fmt.Sprintf("replica%d holds the lock; last write: %+v", s.leader(), s.service.Store.Last())
	})
	if allowed := testapp.ResumeIntervals*measuredInterval + slack + s.watcher.slowestPoll(); took > allowed {
		s.t.Errorf("the job succeeded %v after %s, want at most %v", took, cause, allowed)
	}
	return took
}

// awaitNoTerm waits until the term that the replica had at that time has ended, if it had one.
func (s *processElection) awaitNoTerm(replica string, at time.Time) {
	s.t.Helper()
	pgtest.Eventually(s.t, maxWait, "the term ends", func() (bool, string) {
		leads := false
		for _, e := range s.history.Events() {
			switch {
			case e.Replica != replica:
			case e.Kind == electioncheck.TermBegan:
				leads = e.At.Before(at)
			case e.Kind == electioncheck.TermEnded, e.Kind == electioncheck.ProcessEnded:
				leads = false
			}
		}
		return !leads, replica
	})
}

// lastEvent returns the last event of this kind.
func (s *processElection) lastEvent(kind electioncheck.Kind) electioncheck.Event {
	s.t.Helper()
	for _, e := range slices.Backward(s.history.Events()) {
		if e.Kind == kind {
			return e
		}
	}
	s.t.Fatalf("no event %q", kind)
	return electioncheck.Event{}
}
