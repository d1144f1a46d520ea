package main

import (
	"context"
	"errors"
	"sync"
	"time"
)

// statementsPerSecond is the pace of a busy holder.
const statementsPerSecond = 100

// measureBusy measures the CPU time for a holder that does not use the library, and works on the session that has the
// lock. Each of its statements can be an unlock, so the exporter reads pg_locks in every poll.
func measureBusy(ctx context.Context, b *bench) error {
	beds := make(map[watcher]*testbed)
	defer func() {
		for _, bed := range beds {
			bed.close(context.WithoutCancel(ctx))
		}
	}()
	for _, name := range []string{ours, released} {
		bed, err := b.newTestbed(ctx, name, 0, time.Second)
		if err != nil {
			return err
		}
		beds[watcher{name, time.Second}] = bed
	}
	var working sync.WaitGroup
	defer working.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	for _, bed := range beds {
		working.Go(func() { stop(bed.work(ctx)) })
	}
	cpu := samplesByName{}
	for range b.plan.rounds {
		before, err := cpuOfHolders(beds)
		if err != nil {
			return err
		}
		used, err := b.cpuPerMinute(ctx, beds)
		after, afterErr := cpuOfHolders(beds)
		if err := errors.Join(err, afterErr); err != nil {
			return err
		}
		for w, all := range used {
			cpu.add(w.name, milliseconds(all.total()-(after[w]-before[w])))
		}
	}
	return b.add(row{
		what: "CPU time per minute, a holder that sends 100 statements a second, 0 locks", unit: "ms",
		ours: cpu[ours], alternative: released, theirs: cpu[released],
		maxRatio: 1.1,
	})
}

// work gives up the lock of the term, and then sends statements on the holder's session until ctx is done.
func (bed *testbed) work(ctx context.Context) error {
	_, err := bed.leader.Exec(ctx, "SELECT pg_advisory_unlock_all(), pg_advisory_lock(1886156915, 1)")
	ticker := time.NewTicker(time.Second / statementsPerSecond)
	defer ticker.Stop()
	for err == nil {
		<-ticker.C
		_, err = bed.leader.Exec(ctx, "SELECT 1")
	}
	return err
}

// cpuOfHolders returns the CPU time of each holder's backend, which the exporter does not cause.
func cpuOfHolders(beds map[watcher]*testbed) (used map[watcher]time.Duration, err error) {
	used = make(map[watcher]time.Duration)
	for w, bed := range beds {
		if used[w], err = cpuOf(int(bed.leader.PgConn().PID())); err != nil {
			return nil, err
		}
	}
	return used, nil
}
