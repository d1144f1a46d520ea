package background_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/catch"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// takes returns work that ends after d, or with its context.
func takes(d time.Duration) func(context.Context) error {
	return func(ctx context.Context) error { return sleep(ctx, d) }
}

// hangs returns work that ignores its context until the test ends.
func hangs(t *testing.T) func(context.Context) error {
	t.Helper()
	return func(context.Context) error {
		<-t.Context().Done()
		return nil
	}
}

// batch calls Do. A limit other than zero gives its context a deadline.
func (r *replica) batch(ctx context.Context, limit time.Duration, work func(context.Context) error) {
	if limit != 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	_, _ = r.Do(ctx, work)
}

// consumer runs a WhileLeader function "outbox" that only waits, and returns its context.
func (r *replica) consumer(t *testing.T) context.Context {
	t.Helper()
	terms := make(chan context.Context, 1)
	r.WhileLeader("outbox", func(ctx context.Context) error {
		terms <- ctx
		<-ctx.Done()
		return nil
	})
	r.run(t)
	return <-terms
}

// requirePass fails the test unless "outbox" shows a running pass of that age and timeout. Zero means no timeout.
func (r *replica) requirePass(t *testing.T, age, timeout time.Duration) {
	t.Helper()
	want := [3]float64{1, float64(time.Now().Add(-age).Unix()), timeout.Seconds()}
	if timeout == 0 {
		want[2] = -1
	}
	if got := r.passGauges(t); got != want {
		t.Errorf("running, start and timeout are %.0f, want %.0f", got, want)
	}
}

// requireNoPass fails the test if "outbox" shows the start or the timeout of a pass.
func (r *replica) requireNoPass(t *testing.T) {
	t.Helper()
	if got := r.passGauges(t); got[1] != -1 || got[2] != -1 {
		t.Errorf("running, start and timeout are %.0f, want no start and no timeout", got)
	}
}

func (r *replica) passGauges(t *testing.T) (gauges [3]float64) {
	t.Helper()
	for i, name := range []string{"running", "pass_start_timestamp_seconds", "timeout_seconds"} {
		gauges[i] = value(t, r.registry, "background_loop_"+name, "outbox")
	}
	return gauges
}

func (r *replica) requireWarnings(t *testing.T, want int) {
	t.Helper()
	if got := r.logs.With("WARN"); len(got) != want {
		t.Errorf("warnings %q, want %d", got, want)
	}
}

// T20: A batch that hangs shows as a pass, with the time until its deadline as the timeout. It logs nothing.
func TestBatchThatHangsShowsAsAPass(t *testing.T) {
	for _, limit := range []time.Duration{0, -time.Second, time.Minute, 2 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			r := leading(t)
			term := r.consumer(t)
			synctest.Sleep(time.Hour)
			r.requireNoPass(t)

			go r.batch(term, limit, hangs(t))
			synctest.Sleep(3 * time.Hour)
			r.requirePass(t, 3*time.Hour, max(limit, 0))
			r.requireWarnings(t, 0)
		})
	}
}

// T20: Batches get no counter and no due time, so the alerts that read those ignore them.
func TestBatchesAddNoOtherSeries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := leading(t)
		term := r.consumer(t)
		r.batch(term, 0, nothing)
		r.batch(term, 0, func(context.Context) error { return errBroken })
		go r.batch(term, time.Minute, hangs(t))
		synctest.Sleep(time.Hour)

		for _, name := range []string{
			"ticks_total", "due_timestamp_seconds", "consecutive_failures", "last_success_timestamp_seconds",
		} {
			if got := value(t, r.registry, "background_loop_"+name, "outbox"); got != -1 {
				t.Errorf("%s is %v, want no series", name, got)
			}
		}
	})
}

// T20: A batch no longer shows once it has returned or panicked.
func TestBatchThatHasEndedDoesNotShow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := leading(t)
		term := r.consumer(t)

		r.batch(term, time.Hour, takes(time.Minute))
		r.requireNoPass(t)

		_, _ = catch.Call(func() error {
			r.batch(term, time.Hour, func(context.Context) error { panic(errBroken) })
			return nil
		})
		r.requireNoPass(t)
	})
}

// T20: Of healthy batches that overlap, the oldest shows. So the start keeps changing, and nothing is logged.
func TestParallelBatchesShowTheOldest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := leading(t)
		term := r.consumer(t)

		for minute := range 30 {
			go r.batch(term, 0, takes(5*time.Minute))
			synctest.Sleep(time.Minute)
			r.requirePass(t, time.Duration(min(minute+1, 4))*time.Minute, 0)
		}
		r.requireWarnings(t, 0)
	})
}

// T20: Neither an older batch with a long deadline nor younger ones hide a batch that hangs.
func TestOtherBatchesDoNotHideOneThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := leading(t)
		term := r.consumer(t)
		go r.batch(term, 5*time.Hour, takes(4*time.Hour))
		synctest.Sleep(time.Minute)
		r.requirePass(t, time.Minute, 5*time.Hour)

		go r.batch(term, 0, hangs(t))
		synctest.Sleep(time.Hour)
		go r.batch(term, time.Minute, takes(time.Minute))
		synctest.Sleep(time.Second)
		r.requirePass(t, time.Hour+time.Second, 0)
	})
}

// T19, T20: After the term, the deadline of a batch no longer counts. The start stays, so an open alert stays open.
func TestDeadlineOfABatchDoesNotHideTheEndOfItsTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		elector := &leadertest.Elector{}
		elector.Lead()
		r := newReplica(t, background.Config{Leader: elector})
		r.WhileLeader("outbox", func(ctx context.Context) error {
			r.batch(ctx, 24*time.Hour, func(context.Context) error { return sleep(t.Context(), 3*time.Hour) })
			return hangs(t)(ctx)
		})
		r.run(t)
		synctest.Sleep(time.Hour)
		r.requirePass(t, time.Hour, 24*time.Hour)

		elector.Lose()
		elector.Lead()
		synctest.Sleep(time.Hour)
		r.requirePass(t, 2*time.Hour, 0)

		synctest.Sleep(2 * time.Hour) // the batch ends, and the function goes on
		r.requirePass(t, 3*time.Hour, 0)
		r.requireWarnings(t, 1)
	})
}

// T19, T20: The term lasts through a drain, so a batch that uses the drain keeps its timeout and logs no warning.
func TestBatchInADrainIsNotLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, background.Config{Pool: leadertest.NewServer(t).Client("a").Pool(t), Drain: time.Hour})
		go r.batch(r.consumer(t), 30*time.Minute, takes(10*time.Minute))
		synctest.Sleep(time.Minute)

		var stopping sync.WaitGroup
		stopping.Go(func() { _ = r.stop() })
		synctest.Sleep(5 * time.Minute)
		r.requirePass(t, 6*time.Minute, 30*time.Minute)

		stopping.Wait()
		synctest.Sleep(time.Hour)
		r.requireNoPass(t)
		r.requireWarnings(t, 0)
	})
}

// T20: A function that has returned has no batches, even if a goroutine still uses its context.
func TestBatchesEndWithTheirFunction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := leading(t)
		first := make(chan context.Context, 1)
		var once sync.Once
		r.WhileLeader("outbox", func(ctx context.Context) error {
			work := takes(24 * time.Hour)
			once.Do(func() {
				first <- context.WithoutCancel(ctx)
				go r.batch(ctx, 0, hangs(t))
				work = func(context.Context) error { synctest.Sleep(time.Minute); return errBroken }
			})
			return work(ctx)
		})
		r.run(t)
		time.Sleep(time.Hour) // the function fails, and is called again

		go r.batch(<-first, 0, hangs(t))
		synctest.Sleep(time.Hour)
		r.requireNoPass(t)
	})
}

// T20: In other work than WhileLeader, Do changes no metric.
func TestDoInOtherWorkIsNoBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := leading(t)
		work := func(ctx context.Context) error {
			_ = sleep(ctx, time.Minute)
			r.batch(ctx, time.Second, nothing)
			r.batch(ctx, time.Second, hangs(t))
			return nil
		}
		r.Every("outbox", time.Hour, work, background.Timeout(time.Hour))
		r.Everywhere("cache", work)
		r.run(t)
		synctest.Sleep(30 * time.Minute)

		r.requirePass(t, 30*time.Minute, time.Hour)
		if got := value(t, r.registry, "background_loop_running", "cache"); got != -1 {
			t.Errorf("an Everywhere function has the gauge %v", got)
		}
	})
}
