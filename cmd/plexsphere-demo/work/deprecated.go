// Package work runs and verifies the SQL of the demo's loops.
//
// Deprecated: Run "plexsphere-demo up" with --duration, which does both.
package work

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/demo/workload"
)

const (
	capacity = "capacity-collector"
	routing  = "observability-routing-consume"
)

// Create creates the tables unless they exist.
func Create(ctx context.Context, pool *pgxpool.Pool) error { return workload.Create(ctx, pool) }

// Origin says who runs a pass.
type Origin string

// Tick, Term and Gated all mean the leader.
const (
	Boot    Origin = "boot"
	Tick    Origin = "tick"
	Term    Origin = "term"
	Gated   Origin = "gated"
	Replica Origin = "replica"
)

// Step is a pass of a loop.
type Step struct {
	Loop string
	Pass string // empty, because a step does all jobs of its loop
}

// Ticked returns a step for each loop that the leader runs at a fixed interval.
func Ticked() (steps []Step) {
	for _, l := range workload.Loops() {
		if l.Place == workload.LeaderTick {
			steps = append(steps, Step{Loop: l.Name})
		}
	}
	return steps
}

// Archive returns the step that archives audit records.
func Archive() Step { return Step{Loop: "audit-archiver"} }

// Mirror returns the step that empties the outbox.
func Mirror() Step { return Step{Loop: "authz-outbox-consumer"} }

// Consume returns the step that consumes deliveries.
func Consume() Step { return Step{Loop: routing} }

// RemoveDurables returns the step in which the leader deletes orphaned durables. Its rows count for Consume's loop.
func RemoveDurables() Step { return Step{Loop: "observability-routing-durables"} }

// Relay returns the step that relays events.
func Relay() Step { return Step{Loop: "sse-relay"} }

// Run processes the due rows, records the pass, and returns the number of rows. fence is 0 outside a term.
func (s Step) Run(ctx context.Context, pool *pgxpool.Pool, origin Origin, fence uint64) (rows int64, err error) {
	l := loopNamed(s.Loop)
	switch {
	case s == Consume():
		l = l.Only(0)
	case s == RemoveDurables():
		l = loopNamed(routing).Only(1)
	case l.Name == "":
		return 0, fmt.Errorf("work: run %q: there is no such loop", s.Loop)
	}
	role := workload.Leader
	if origin == Boot || origin == Replica {
		role = workload.Origin(origin)
	}
	n, err := l.Run(ctx, pool, role, fence)
	return int64(n), err
}

func loopNamed(name string) workload.Loop {
	for _, l := range workload.Loops() {
		if l.Name == name {
			return l
		}
	}
	return workload.Loop{}
}

func loopsWithSteps() []workload.Loop {
	return slices.DeleteFunc(workload.Loops(), func(l workload.Loop) bool { return l.Name == capacity })
}

// Seed inserts rows for each step that become due after this time.
func Seed(ctx context.Context, pool *pgxpool.Pool, after time.Duration) error {
	return workload.SeedLoops(ctx, pool, after, loopsWithSteps()...)
}

// SwingCapacity adds a sample of the capacity on the other side of the thresholds.
func SwingCapacity(ctx context.Context, pool *pgxpool.Pool) error {
	return workload.SeedLoops(ctx, pool, 0, loopNamed(capacity))
}

// Cross records the crossings as the leader. It takes the used percentage from the samples, not from its argument.
func Cross(ctx context.Context, pool *pgxpool.Pool, _ int, fence uint64) error {
	_, err := Step{Loop: capacity}.Run(ctx, pool, Gated, fence)
	return err
}
