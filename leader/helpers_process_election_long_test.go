//go:build long

package leader_test

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/testapp"
)

const (
	// measuredInterval is the CheckInterval of replicas whose times are measured.
	measuredInterval = 500 * time.Millisecond
	// jobPeriod is the time between two passes of their job.
	jobPeriod = measuredInterval / 10
	// slack is added to each limit, together with the longest delay that the watcher saw.
	slack = 250 * time.Millisecond
)

// processElection is an election among processes on a real server.
type processElection struct {
	t        *testing.T
	server   *pgserver.Server
	history  *electioncheck.History
	watcher  *lockWatcher
	admin    *pgxpool.Pool
	service  *testapp.Service
	replicas []*replicaProcess
}

// newProcessElection starts a server and watches its lock.
func newProcessElection(t *testing.T) *processElection {
	t.Helper()
	// A committed increment of the counter must survive a crash of the server.
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"synchronous_commit": "on"}})
	dsn := server.DSN("postgres")
	history := &electioncheck.History{}
	return &processElection{
		t: t, server: server, history: history, watcher: watchLock(t, history, dsn), admin: (&pgtest.DB{DSN: dsn}).Pool(t),
		service: testapp.NewService(t, dsn),
	}
}

// start starts another replica.
func (s *processElection) start(config processConfig) *replicaProcess {
	s.t.Helper()
	config.Name = fmt.Sprint("replica", len(s.replicas))
	r := newReplicaProcess(s.t, s.history, s.server, config)
	s.replicas = append(s.replicas, r)
	r.start()
	return r
}

// startReplicas starts n replicas of the application. configure can change the configuration of replica i.
func (s *processElection) startReplicas(n int, configure func(i int, c *processConfig)) {
	s.t.Helper()
	for i := range n {
		config := processConfig{
			CheckInterval: measuredInterval, Cooldown: 3 * measuredInterval, JobInterval: jobPeriod,
			Service: s.service.Address, Busy: true,
		}
		configure(i, &config)
		s.start(config)
	}
}

// leader returns the index of the replica that holds the lock, or -1.
func (s *processElection) leader() int {
	holder, _ := s.watcher.holder()
	return slices.IndexFunc(s.replicas, func(r *replicaProcess) bool { return r.config.Name == holder.Name })
}

// check kills the replicas and checks the history.
func (s *processElection) check(interval, slack time.Duration) electioncheck.Report {
	s.t.Helper()
	for _, r := range s.replicas {
		r.kill()
	}
	value, late, err := s.service.Count(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	if late > 0 {
		s.t.Errorf("%d transactions committed after one of a later term", late)
	}
	s.history.Record(electioncheck.Event{Kind: electioncheck.CounterRead, Value: value})
	report, err := s.history.Check(interval, slack)
	if err != nil {
		s.t.Error(err)
	}
	return report
}

// replicaProcess is a replica that runs as a process behind its own proxy. It adds its events to the history.
type replicaProcess struct {
	t       *testing.T
	config  processConfig
	history *electioncheck.History
	proxy   *faultproxy.Proxy
	process *child.Child
	merged  chan error // the result of Merge for the current process
}

// newReplicaProcess creates a replica without starting it.
func newReplicaProcess(t *testing.T, history *electioncheck.History, server *pgserver.Server,
	config processConfig,
) *replicaProcess {
	t.Helper()
	proxy, _ := startProxy(t, server)
	config.DSN = fmt.Sprintf("postgres://postgres@%s/postgres?sslmode=disable",
		net.JoinHostPort(proxy.Host(), strconv.Itoa(int(proxy.Port()))))
	r := &replicaProcess{t: t, config: config, history: history, proxy: proxy}
	t.Cleanup(func() {
		if r.process != nil {
			r.kill()
		}
	})
	return r
}

// start starts the process and waits until it takes part in the election.
func (r *replicaProcess) start() {
	r.t.Helper()
	before := r.startCount()
	events, sink := io.Pipe()
	cmd := r.config.command(r.t)
	cmd.Stdout, cmd.Stderr = sink, r.t.Output()
	var err error
	if r.process, err = child.Start(cmd, syscall.SIGKILL); err != nil {
		r.t.Fatal(err)
	}
	merged := make(chan error, 1)
	go func() { merged <- r.history.Merge(events) }()
	go func(process *child.Child) {
		<-process.Done()
		_ = sink.Close()
	}(r.process)
	r.merged = merged
	pgtest.Eventually(r.t, maxWait, "the replica takes part", func() (bool, string) {
		return r.startCount() > before, r.config.Name
	})
}

// startCount returns how often the replica has started to take part.
func (r *replicaProcess) startCount() int {
	n := 0
	for _, e := range r.history.Events() {
		if e.Kind == electioncheck.ProcessStarted && e.Replica == r.config.Name {
			n++
		}
	}
	return n
}

func (r *replicaProcess) signal(sig syscall.Signal) {
	r.t.Helper()
	if err := r.process.Signal(sig); err != nil {
		r.t.Error(err)
	}
}

// kill kills the process and waits until the history has all its events.
func (r *replicaProcess) kill() {
	killed := time.Now() // another replica may lead before awaitExit returns
	_ = r.process.Signal(syscall.SIGKILL)
	r.awaitExit()
	r.history.Record(electioncheck.Event{At: killed, Kind: electioncheck.ProcessEnded, Replica: r.config.Name})
}

// awaitExit waits until the process has ended.
func (r *replicaProcess) awaitExit() {
	r.t.Helper()
	<-r.process.Done()
	r.process = nil
	if err := <-r.merged; err != nil {
		r.t.Error(err)
	}
}
