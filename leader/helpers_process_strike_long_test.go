//go:build long

package leader_test

import (
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/testapp"
)

// takeover has the times of a takeover, by the columns of the table in docs/leader.md.
type takeover [columns]time.Duration

// takeOver causes the fault on the leader while its job is at the point, and measures what follows. The times count
// from the fault, from the end of the job after a drain, and from when the server is back after a restart.
//
// Most faults last until the job has succeeded, because their end would free what the old leader has left behind.
func (s *processElection) takeOver(f injection, point testapp.Point) takeover {
	release, err := s.service.Hold(s.t.Context(), point, maxWait)
	if err != nil {
		s.t.Fatal(err)
	}
	defer release()
	if f.replica = s.leader(); f.replica < 0 {
		s.t.Fatal("nobody holds the lock")
	}
	old, begun, oldFence := s.replicas[f.replica], time.Now(), s.lastEvent(electioncheck.JobBegan).Fence
	var from time.Time
	var heal func()
	if f.fault == electioncheck.CleanStop && old.config.Drain > 0 {
		from, heal = s.drain(old, release)
	} else {
		from, heal = s.strike(f, release)
	}
	led := s.awaitTerm(begun)
	worked := s.requireWork(fmt.Sprintf("the fault %q %s", f.fault, point), from, oldFence)
	if heal != nil {
		s.sleep(time.Until(from.Add(f.duration)))
		heal()
	}
	var stopped time.Time
	pgtest.Eventually(s.t, maxWait, "the old term ends", func() (ended bool, _ string) {
		stopped, ended = s.termEnd(old.config.Name, begun)
		return ended, old.config.Name
	})
	took := takeover{
		oldStops: stopped.Sub(from), nextLeads: led.Sub(from), workSucceeds: worked, overlap: stopped.Sub(led),
	}
	if f.fault == electioncheck.Pause { // a paused process cannot end its term, so only the start of a job overlaps
		took[oldStops] = stopped.Sub(s.lastEvent(electioncheck.FaultEnded).At)
		took[overlap] = s.lastJob(oldFence).Sub(led)
	}
	return took
}

// strike causes the fault and releases the job. It returns from when the times count, and what ends the fault if that
// still lasts.
func (s *processElection) strike(f injection, release func()) (from time.Time, heal func()) {
	heal, done := s.cause(f)
	if !done {
		s.t.Fatal("the fault was not possible")
	}
	release()
	from = s.lastEvent(electioncheck.FaultBegan).At
	switch {
	case f.fault == electioncheck.ServerRestart:
		s.sleep(f.duration)
		heal()
		return time.Now(), nil
	case f.fault == electioncheck.Terminated && f.variant == untold:
		heal()
		return from, nil
	}
	return from, heal
}

// drain stops a leader that has WithDrain, and lets its job go on for an interval. In that time, each standby tries to
// get the lock. drain returns when the job has succeeded, which it cannot if the term ends first.
func (s *processElection) drain(r *replicaProcess, release func()) (ended time.Time, heal func()) {
	r.signal(syscall.SIGTERM)
	s.sleep(measuredInterval)
	released := time.Now()
	release()
	pgtest.Eventually(s.t, maxWait, "the job succeeds during the drain", func() (bool, string) {
		last, found := s.service.Store.First(func(w testapp.Write) bool {
			return w.At.After(released) && w.Replica == r.config.Name
		})
		ended = last.At
		return found, fmt.Sprintf("last write: %+v", s.service.Store.Last())
	})
	record := func(kind electioncheck.Kind, at time.Time) {
		s.history.Record(electioncheck.Event{At: at, Kind: kind, Replica: r.config.Name, Fault: electioncheck.CleanStop})
	}
	record(electioncheck.FaultBegan, ended)
	return ended, func() {
		r.awaitExit()
		r.start()
		record(electioncheck.FaultEnded, time.Now())
	}
}

// requireWork checks that the job succeeds after from with a higher fence than oldFence, within the limit that holds
// for every fault. It returns how long that took, including the period and the run time of the job.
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

// termEnd returns when the replica first stopped leading after since. It returns false if it has not.
func (s *processElection) termEnd(replica string, since time.Time) (time.Time, bool) {
	for _, e := range s.history.Events() {
		isEnd := e.Kind == electioncheck.TermEnded || e.Kind == electioncheck.ProcessEnded
		if isEnd && e.Replica == replica && e.At.After(since) {
			return e.At, true
		}
	}
	return time.Time{}, false
}

// lastJob returns when the last job with this fence began.
func (s *processElection) lastJob(fence uint64) (began time.Time) {
	for _, e := range s.history.Events() {
		if e.Kind == electioncheck.JobBegan && e.Fence == fence {
			began = e.At
		}
	}
	return began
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
