package web_test

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/exporter/web"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

const lockName = "background-leader"

// source provides the snapshots that a test sets.
type source struct {
	mu       sync.Mutex
	snapshot lockwatch.Snapshot
}

func (s *source) Snapshot() lockwatch.Snapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.snapshot
}

// rig is a handler with targets whose state the test sets.
type rig struct {
	store   *history.Store
	targets []status.Target
	sources map[string]*source // by target
	handler http.Handler

	maxHandover time.Duration // for watch
}

func newRig(t testing.TB, targets ...string) *rig {
	t.Helper()
	store := history.Open(history.Config{})
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	})
	r := &rig{store: store, sources: make(map[string]*source), maxHandover: 5500 * time.Millisecond}
	notPolled := lockwatch.Snapshot{Err: errors.New("the target was not polled yet")}
	for _, name := range targets {
		r.sources[name] = &source{snapshot: notPolled}
		r.targets = append(r.targets, status.Target{
			Name: name, Labels: map[string]string{"deployment": name}, Snapshot: r.sources[name].Snapshot,
			Locks:     []lockwatch.Lock{{Name: lockName, Key: lockkey.BackgroundLeader()}},
			HadLeader: func(datname, lock string, _ int64) bool { return store.HadLeader(name, datname, lock, 0) },
		})
	}
	r.handler = web.New(web.Config{
		Targets: func() []status.Target { return r.targets }, Metrics: prometheus.NewRegistry(), History: store,
		Version: "1.2.3", Logger: slog.New(slog.DiscardHandler),
	})
	return r
}

// poll sets the snapshot of a target, as a watcher does after a poll.
func (r *rig) poll(t testing.TB, target string, s lockwatch.Snapshot) {
	t.Helper()
	s.At, s.Interval = time.Now(), time.Second
	source := r.sources[target]
	source.mu.Lock()
	source.snapshot = s
	source.mu.Unlock()
	r.store.Record(target, s)
}

// heldBy returns the snapshot of a lock that a replica holds, or something else if its name is psql. If begun is true,
// the term started with this poll. ended are terms that ended with it.
func heldBy(pid uint32, name string, start time.Time, begun bool, ended ...lockwatch.Term) lockwatch.Snapshot {
	holder := lockwatch.Holder{
		PID: pid, ApplicationName: name, Usename: "api", ClientAddr: "10.0.0.7", BackendStart: start.Add(-time.Hour),
		Visible: true, Foreign: name == "psql",
	}
	term := lockwatch.Term{
		Datname: "db", Lock: lockName, Holder: holder, StartedAfter: start.Add(-time.Second),
		Start: start, LastSeen: start,
	}
	s := lockwatch.Snapshot{
		LastSuccess: time.Now(), ServerLocks: 12,
		Locks: []lockwatch.LockState{{
			Datname: "db", Lock: lockName, Known: true, Holders: 1, Waiters: 2, Term: &term, Terms: 1,
			Activity: lockwatch.Activity{HeartbeatAge: new(1500 * time.Millisecond), HasTerm: name != "psql"},
			Verdict:  lockwatch.VerdictLeads,
		}},
	}
	if name == "psql" {
		s.Locks[0].Verdict = lockwatch.VerdictNoReplica
	}
	s.Changes = ended
	if begun {
		s.Changes = append(s.Changes, term)
	}
	return s
}

// free returns the snapshot of a lock that is unheld since the last of these terms ended.
func free(changes ...lockwatch.Term) lockwatch.Snapshot {
	state := lockwatch.LockState{Datname: "db", Lock: lockName, Known: true, Verdict: lockwatch.VerdictFree}
	if len(changes) > 0 {
		state.OpenGap = lockwatch.Gap{Start: changes[len(changes)-1].End, Cause: lockwatch.VerdictFree}
	}
	return lockwatch.Snapshot{Locks: []lockwatch.LockState{state}, Changes: changes}
}

// get sends a request to the handler.
func (r *rig) get(path string) *httptest.ResponseRecorder {
	recorder := httptest.NewRecorder()
	r.handler.ServeHTTP(recorder, httptest.NewRequest(http.MethodGet, path, nil))
	return recorder
}
