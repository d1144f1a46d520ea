package leader_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/loop"
	"github.com/plexsphere/leader-exporter/worker"
)

// R37: After the stop, no new work starts. Running work keeps its term until it ends or the limit has passed.
func TestDrainWaitsForRunningWorkUntilItsLimit(t *testing.T) {
	const limit = 10 * interval
	for _, length := range []time.Duration{0, 6 * interval, time.Hour} {
		inBubble(t, func(t *testing.T, server *leadertest.Server) {
			r := newReplica(t, server.Client("a").Pool(t), interval)
			signal, stop := context.WithCancel(t.Context())
			ctx, begin := r.WithDrain(signal, limit), time.Now()
			go func() { r.returned <- r.Run(ctx) }()
			selfPaced, cancel, _ := r.Wait(ctx)
			defer cancel()
			nothing := func(context.Context) error { return nil }
			_, err := r.Do(ctx, func(term context.Context) error {
				stop()
				for parent, want := range map[context.Context]bool{ctx: false, selfPaced: false, term: true} {
					if ran, _ := r.Do(parent, nothing); ran != want {
						t.Errorf("Do ran: %v; want that only as a part of running work", ran)
					}
				}
				select {
				case <-term.Done():
				case <-time.After(length):
					requireHolder(t, server, "a")
				}
				return term.Err()
			})
			<-r.returned
			requireHolder(t, server, "nobody")
			took, warned := time.Since(begin).Truncate(time.Second), len(r.logs.With("before its work has finished")) > 0
			if isCut := length > limit; took != min(length, limit) || (err != nil) != isCut || warned != isCut {
				t.Errorf("work of %v: stopped after %v with %v; warned: %v", length, took, err, warned)
			}
			synctest.Wait()
			r.run(t)
			synctest.Wait()
			if ran, _ := r.Do(t.Context(), nothing); !ran {
				t.Error("the next Run does no work")
			}
		})
	}
}

// R37: In 50 rolling restarts, each in the middle of a pass, no pass is cut short and no mail is sent twice.
func TestPostgresRollingRestartsCutNoPassShort(t *testing.T) {
	t.Parallel()
	db := withRow(t)
	pool := db.Pool(t)
	var mailed atomic.Int64
	start := func() (_ *replica, stopInPass func()) {
		r := newReplica(t, pool, 2*time.Second, wakeOnRelease)
		signal, stop := context.WithCancel(t.Context())
		var mustStop atomic.Bool
		ticker, errLoop := loop.NewTicker(loop.Config{Name: "mail", Every: 2 * time.Millisecond, Leader: r},
			func(term context.Context) error {
				var recorded int64
				err := pool.QueryRow(term, "SELECT id FROM work").Scan(&recorded)
				if sent := mailed.Add(1) - 1; sent != recorded || signal.Err() != nil {
					t.Errorf("a pass begins with %d mails sent and %d recorded; stop: %v", sent, recorded, signal.Err())
				}
				if mustStop.Load() {
					stop()
				}
				err = errors.Join(err, leader.BeginFunc(term, pool, executing(term, "SELECT pg_sleep(0.02)", updateRow)))
				if err != nil {
					t.Errorf("a pass was cut short: %v", err)
				}
				return err
			})
		supervisor, err := worker.New(worker.Config{})
		if err := errors.Join(errLoop, err, supervisor.Add("leader", r.Run), supervisor.Add("mail", ticker.Run)); err != nil {
			t.Fatal(err)
		}
		go func() { r.returned <- supervisor.Run(r.WithDrain(signal, maxWait)) }()
		awaitLog(t, r, "background leader lock") // acquired or taken
		return r, func() {
			mustStop.Store(true)
			if err := <-r.returned; err != nil {
				t.Error(err)
			}
			stop()
		}
	}
	_, stopOld := start()
	for i := 0; i < 50 && !t.Failed(); i++ {
		next, stopNew := start()
		stopOld()
		awaitLeader(t, next)
		stopOld = stopNew
	}
	stopOld()
}
