//go:build long

package background_test

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// Two replicas are replaced 70 times in a week, at random times. No pass comes later than its period and a handover
// after the previous one, and no replica reports a due time that has passed.
func TestLongRolloutsNeverMakeWorkOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const week, rollouts, check = 7 * 24 * time.Hour, 70, 30 * time.Second
		server, random := leadertest.NewServer(t), rand.New(rand.NewPCG(1, 2))
		server.SetRecording(false)
		var mu sync.Mutex
		last := map[time.Duration]time.Time{time.Hour: time.Now(), 15 * time.Minute: time.Now()}
		start := func() *replica {
			r := newReplica(t, background.Config{Pool: server.Client("api").Pool(t), CheckInterval: check})
			for _, period := range []time.Duration{time.Hour, 15 * time.Minute} {
				r.Every(period.String(), period, func(context.Context) error {
					mu.Lock()
					defer mu.Unlock()
					last[period] = time.Now()
					return nil
				})
			}
			return r.run(t)
		}
		replicas, minutes := []*replica{start(), start()}, int(week/time.Minute)
		isRollout := map[int]bool{}
		for _, minute := range random.Perm(minutes)[:rollouts] {
			isRollout[minute] = true
		}
		for minute := range minutes {
			for i := 0; isRollout[minute] && i < len(replicas); i++ {
				old := replicas[i]
				replicas[i] = start()
				time.Sleep(20 * time.Second)
				_ = old.stop()
			}
			synctest.Sleep(time.Minute)
			mu.Lock()
			for period, at := range last {
				if late := time.Since(at) - period; late > 2*check {
					t.Errorf("minute %d: the work of %v is %v late", minute, period, late)
				}
			}
			mu.Unlock()
			due := float64(time.Now().Unix())
			if minute%10 == 0 {
				due = value(t, replicas[minute/10%2].registry, "background_loop_due_timestamp_seconds", "15m0s")
			}
			if t.Failed() || due < float64(time.Now().Unix()) {
				t.Fatalf("minute %d: due at %v", minute, due)
			}
		}
	})
}
