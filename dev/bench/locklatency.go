package main

import (
	"context"
	"fmt"
	"time"
)

// lockLatency measures the slowest pg_try_advisory_lock call of another session, with and without the exporter.
// Other load on the machine can delay a single call, so the result is the median of several rounds.
func (b *bench) lockLatency(ctx context.Context, watched, empty *testbed) error {
	got := samplesByName{}
	for range b.plan.rounds {
		for _, bed := range []*testbed{watched, empty} {
			worst, err := b.slowestLock(ctx, bed)
			if err != nil {
				return err
			}
			got.add(bed.name, worst)
		}
	}
	return b.add(row{
		what: fmt.Sprintf("Slowest `pg_try_advisory_lock` of another session, %d locks", b.plan.locks), unit: "ms",
		ours: got[ours], alternative: "no exporter", theirs: got[empty.name],
	})
}

// slowestLock locks and unlocks repeatedly and returns the duration of the slowest call in milliseconds.
func (b *bench) slowestLock(ctx context.Context, bed *testbed) (worst float64, err error) {
	conn, err := connect(ctx, bed.server, "latency")
	if err != nil {
		return 0, err
	}
	defer conn.Close(ctx)
	for end := time.Now().Add(b.plan.latency); time.Now().Before(end); {
		begin := time.Now()
		if _, err := conn.Exec(ctx, "SELECT pg_try_advisory_lock(8, 1)"); err != nil {
			return 0, err
		}
		worst = max(worst, milliseconds(time.Since(begin)))
		if _, err := conn.Exec(ctx, "SELECT pg_advisory_unlock(8, 1)"); err != nil {
			return 0, err
		}
		if err := pause(ctx, time.Millisecond); err != nil {
			return 0, err
		}
	}
	return worst, nil
}
