//go:build long

package leader_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// simulation is an election on the scripted server in a bubble.
type simulation struct {
	t        *testing.T
	server   *leadertest.Server
	history  *electioncheck.History
	replicas []*simulatedReplica

	mu      sync.Mutex
	counter int64 // incremented by the jobs
}

// simulatedReplica is a replica in a simulation.
type simulatedReplica struct {
	name    string
	client  *leadertest.Client
	elector *leader.Elector
	stop    context.CancelFunc
	stopped sync.WaitGroup // waits for Run and the jobs
}

func newSimulation(t *testing.T) *simulation {
	t.Helper()
	s := &simulation{t: t, server: leadertest.NewServer(t), history: &electioncheck.History{}}
	s.server.SetRecording(false)
	s.server.Observe(func(change leadertest.LockChange) {
		if change.Key != lockkey.BackgroundLeader() {
			return // the lock of a term
		}
		kind := electioncheck.LockReleased
		if change.Granted {
			kind = electioncheck.LockGranted
		}
		s.history.Record(electioncheck.Event{Kind: kind, Replica: change.Client, PID: change.PID})
	})
	for i := range chaosReplicas {
		r := &simulatedReplica{name: fmt.Sprint("replica", i)}
		r.client = s.server.Client(r.name)
		pool := r.client.Pool(t, func(c *pgxpool.Config) { c.HealthCheckPeriod = 24 * time.Hour })
		elector, err := leader.New(leader.Config{
			Pool:          pool,
			CheckInterval: interval,
			Logger:        slog.New(slog.DiscardHandler),
			Registerer:    s.history.Registerer(r.name),
			WakeOnRelease: i%2 == 0, // as during a rolling update of the configuration
		})
		if err != nil {
			t.Fatal(err)
		}
		r.elector = elector
		s.replicas = append(s.replicas, r)
		s.start(r)
		time.Sleep(interval / chaosReplicas)
	}
	return s
}

// start starts the elector and the jobs of the replica.
func (s *simulation) start(r *simulatedReplica) {
	ctx, cancel := context.WithCancel(s.t.Context())
	r.stop = cancel
	s.history.Record(electioncheck.Event{Kind: electioncheck.ProcessStarted, Replica: r.name})
	r.stopped.Go(func() { _ = r.elector.Run(ctx) })
	r.stopped.Go(func() { s.runJobs(ctx, r) })
}

// runJobs increments the counter every few seconds while the replica leads.
func (s *simulation) runJobs(ctx context.Context, r *simulatedReplica) {
	ticker := time.NewTicker(interval*3/4 + time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		_, _ = r.elector.Do(ctx, func(ctx context.Context) error {
			fence, _ := leader.FenceFrom(ctx)
			s.history.Record(electioncheck.Event{Kind: electioncheck.JobBegan, Replica: r.name, Fence: fence})
			s.mu.Lock()
			value := s.counter + 1
			s.mu.Unlock()
			select { // a round trip to the database
			case <-time.After(time.Millisecond):
			case <-ctx.Done():
				return ctx.Err()
			}
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.counter != value-1 {
				return errors.New("another was faster")
			}
			s.counter = value
			s.history.Record(electioncheck.Event{Kind: electioncheck.Incremented, Value: value})
			return nil
		})
	}
}

func (s *simulation) leader() int {
	client, _, _ := s.server.Holder(defaultKey())
	return slices.IndexFunc(s.replicas, func(r *simulatedReplica) bool { return r.name == client })
}

func (s *simulation) sleep(d time.Duration) { time.Sleep(d) }

func (s *simulation) inject(f injection) (heal func(), done bool) {
	holder, pid, held := s.server.Holder(defaultKey())
	switch f.fault {
	case electioncheck.Terminated:
		if held {
			defer s.history.BeginFault(holder, f.fault)()
			s.server.Terminate(pid)
		}
		return nil, held
	case electioncheck.ServerRestart:
		healed := s.history.BeginFault("", f.fault)
		s.server.Stop()
		return func() {
			s.server.Start()
			healed()
		}, true
	}
	r := s.replicas[f.replica]
	healed := s.history.BeginFault(r.name, f.fault)
	undo := r.client.Heal
	switch f.fault {
	case electioncheck.CleanStop:
		r.stop()
		undo = func() {
			r.stopped.Wait()
			s.start(r)
		}
	case electioncheck.StepDown:
		err := r.elector.StepDown(s.t.Context(), f.duration)
		if err != nil && holder == r.name { // otherwise the server has already ended the session, and the unlock fails
			s.t.Error(err)
		}
	case electioncheck.Partition:
		r.client.Cut()
	case electioncheck.Isolated:
		r.client.Cut()
		s.server.TerminateClient(r.name)
	}
	return func() {
		undo()
		healed()
	}, true
}

// R8, R10, R20, R21, R22, R23, R24: An election of five replicas keeps its guarantees to the millisecond, through
// thousands of hours of random faults.
func TestChaosSimulated(t *testing.T) {
	const hoursEach = 20
	faults := []electioncheck.Fault{
		electioncheck.CleanStop, electioncheck.StepDown, electioncheck.Partition, electioncheck.Isolated,
		electioncheck.Terminated, electioncheck.ServerRestart,
	}
	hours := numberFromEnv(t, "LEADER_CHAOS_HOURS", 200)
	seed := chaosSeed(t, "make chaos-simulated")
	var mu sync.Mutex
	var total electioncheck.Report
	t.Run("hours", func(t *testing.T) {
		for begun := uint64(0); begun < hours; begun += hoursEach {
			t.Run(fmt.Sprint(begun), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					s := newSimulation(t)
					c := newChaosRun(seed+begun, interval, s, faults...)
					if begun%(2*hoursEach) != 0 { // make many events happen at the same time
						c.resolution = time.Second
					}
					c.run(t.Context(), hoursEach*time.Hour)
					s.history.Record(electioncheck.Event{Kind: electioncheck.CounterRead, Value: s.counter})
					report, err := s.history.Check(interval, 0)
					if err != nil {
						t.Errorf("seed %d, hours from %d: %v", seed, begun, err)
					}
					for _, r := range s.replicas {
						r.stop()
						r.stopped.Wait()
					}
					mu.Lock()
					defer mu.Unlock()
					total.Add(report)
				})
			})
		}
	})
	fmt.Printf("chaos: %d simulated hours\n%v", hours, total)
	requireEvents(t, total, faults)
}
