package leader_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// benchInterval is a CheckInterval so long that no check runs during a benchmark.
const benchInterval = time.Hour

// mutexBool is the simplest alternative to an elector: a bool with a mutex, without terms.
type mutexBool struct {
	mu    sync.Mutex
	leads bool
}

func (g *mutexBool) IsLeader() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.leads
}

func (g *mutexBool) Do(ctx context.Context, fn func(context.Context) error) (bool, error) {
	if !g.IsLeader() {
		return false, nil
	}
	return true, fn(ctx)
}

// benchmarkPool returns a pool with its own database.
func benchmarkPool(b *testing.B) *pgxpool.Pool {
	b.Helper()
	return pgtest.Database(b).Pool(b)
}

// benchmarkLeader returns a replica that leads.
func benchmarkLeader(b *testing.B) *replica {
	b.Helper()
	r := newReplica(b, benchmarkPool(b), benchInterval).run(b)
	pgtest.Eventually(b, maxWait, "the replica leads", func() (bool, string) { return r.IsLeader(), "standby" })
	return r
}

func BenchmarkIsLeader(b *testing.B) {
	for _, bench := range []struct {
		name string
		ask  func(b *testing.B) interface{ IsLeader() bool }
	}{
		{"leader", func(b *testing.B) interface{ IsLeader() bool } { return benchmarkLeader(b).Elector }},
		{"standby", func(b *testing.B) interface{ IsLeader() bool } {
			return newReplica(b, benchmarkPool(b), benchInterval).Elector
		}},
		{"mutex", func(*testing.B) interface{ IsLeader() bool } { return &mutexBool{} }},
	} {
		b.Run(bench.name, func(b *testing.B) {
			asked := bench.ask(b)
			b.ReportAllocs()
			for b.Loop() {
				asked.IsLeader()
			}
		})
	}
}

// doer is an elector or a mutexBool.
type doer interface {
	Do(ctx context.Context, fn func(context.Context) error) (bool, error)
}

func BenchmarkDo(b *testing.B) {
	for _, bench := range []struct {
		name  string
		leads bool
		ask   func(b *testing.B) doer
	}{
		{"standby", false, func(b *testing.B) doer { return newReplica(b, benchmarkPool(b), benchInterval).Elector }},
		{"standby, mutex", false, func(*testing.B) doer { return &mutexBool{} }},
		{"leader", true, func(b *testing.B) doer { return benchmarkLeader(b).Elector }},
		{"leader, mutex", true, func(*testing.B) doer { return &mutexBool{leads: true} }},
	} {
		b.Run(bench.name, func(b *testing.B) {
			asked, ctx := bench.ask(b), b.Context()
			work := func(context.Context) error { return nil }
			b.ReportAllocs()
			for b.Loop() {
				if ran, err := asked.Do(ctx, work); ran != bench.leads || err != nil {
					b.Fatalf("Do = %v, %v", ran, err)
				}
			}
		})
	}
}

// BenchmarkTerm compares a context of the term with a plain context.
func BenchmarkTerm(b *testing.B) {
	b.Run("leader", func(b *testing.B) {
		r, ctx := benchmarkLeader(b), b.Context()
		b.ReportAllocs()
		for b.Loop() {
			_, cancel, leads := r.Term(ctx)
			if !leads {
				b.Fatal("Term returned false on the leader")
			}
			cancel()
		}
	})
	b.Run("standby", func(b *testing.B) {
		r, ctx := newReplica(b, benchmarkPool(b), benchInterval), b.Context()
		b.ReportAllocs()
		for b.Loop() {
			_, cancel, _ := r.Term(ctx)
			cancel()
		}
	})
	b.Run("plain context", func(b *testing.B) {
		ctx, done := b.Context(), errors.New("done")
		b.ReportAllocs()
		for b.Loop() {
			_, cancel := context.WithCancelCause(ctx)
			cancel(done)
		}
	})
}

// BenchmarkGuard compares a guarded transaction with one that has a SELECT 1 in place of the guard. It reports the
// medians and their ratio.
func BenchmarkGuard(b *testing.B) {
	r := benchmarkLeader(b)
	ctx, cancel, _ := r.Term(b.Context())
	defer cancel()
	if _, err := r.pool.Exec(ctx, "CREATE TABLE work (id int)"); err != nil {
		b.Fatal(err)
	}
	selectOne := func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, "SELECT 1")
		return errors.Join(insert(ctx)(tx), err)
	}
	var guarded, plain []time.Duration
	for b.Loop() {
		begin := time.Now()
		if err := leader.BeginFunc(ctx, r.pool, insert(ctx)); err != nil {
			b.Fatal(err)
		}
		middle := time.Now()
		if err := pgx.BeginFunc(ctx, r.pool, selectOne); err != nil {
			b.Fatal(err)
		}
		guarded, plain = append(guarded, middle.Sub(begin)), append(plain, time.Since(middle))
	}
	slices.Sort(guarded)
	slices.Sort(plain)
	ours, theirs := guarded[len(guarded)/2], plain[len(plain)/2]
	b.ReportMetric(float64(ours.Nanoseconds()), "guarded-ns")
	b.ReportMetric(float64(theirs.Nanoseconds()), "select1-ns")
	b.ReportMetric(float64(ours)/float64(theirs), "ratio")
}
