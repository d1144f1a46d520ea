package background_test

import (
	"context"
	"testing"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// BenchmarkDo compares the Do of a Runner, which shows a batch in the metrics, with that of its elector.
func BenchmarkDo(b *testing.B) {
	r := newReplica(b, background.Config{Pool: pgtest.Database(b).Pool(b)})
	terms := make(chan context.Context, 1)
	r.WhileLeader("outbox", func(ctx context.Context) error {
		terms <- ctx
		<-ctx.Done()
		return nil
	})
	r.run(b)
	term := <-terms

	for _, bench := range []struct {
		name string
		ctx  func() context.Context
		do   func(context.Context, func(context.Context) error) (bool, error)
	}{
		{"in WhileLeader", func() context.Context { return term }, r.Do},
		{"in WhileLeader, elector", func() context.Context { return term }, r.Elector().Do},
		{"elsewhere", b.Context, r.Do},
	} {
		b.Run(bench.name, func(b *testing.B) {
			ctx := bench.ctx()
			b.ReportAllocs()

			for b.Loop() {
				if ran, err := bench.do(ctx, nothing); !ran || err != nil {
					b.Fatalf("Do = %v, %v", ran, err)
				}
			}
		})
	}
}
