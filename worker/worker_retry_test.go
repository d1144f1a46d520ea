package worker_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"

	"github.com/plexsphere/leader-exporter/worker"
)

// W10: With retries, a worker heals after each long outage of a dependency. The probe fails until then.
func TestExhaustedWorkerRecoversWhenRetried(t *testing.T) {
	for name, finishes := range map[string]bool{"runs": false, "finishes": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var isDown atomic.Bool
				var exhaustions atomic.Int64
				s := newSupervised(t, worker.Config{
					RetryExhausted: time.Minute,
					OnExhausted:    func(context.Context, string, error) { exhaustions.Add(1) },
				})
				s.add(t, "consumer", func(ctx context.Context) error {
					for ctx.Err() == nil {
						if time.Sleep(time.Second); isDown.Load() {
							return errors.New("the queue is down")
						}
						if finishes {
							break
						}
					}
					return nil
				})
				require := func(when string, exhausted int) {
					t.Helper()
					metrics, _ := testutil.CollectAndFormat(s.registry, expfmt.TypeTextPlain, "plexsphere_worker_exhausted")
					err := s.Ready(t.Context())
					if (err != nil) != (exhausted == 1) || !strings.HasSuffix(string(metrics), fmt.Sprintln(exhausted)) {
						t.Fatalf("%s: Ready = %v; %s", when, err, metrics)
					}
				}
				s.run(t)
				for outage := int64(1); outage == 1 || outage == 2 && !finishes; outage++ {
					isDown.Store(true)
					synctest.Sleep(5 * time.Minute)
					require("within the budget", 0)
					synctest.Sleep(time.Minute)
					for range 900 {
						synctest.Sleep(time.Second)
						require("during the outage", 1)
					}
					isDown.Store(false)
					synctest.Sleep(2 * time.Minute)
					require("after the outage", 0)
					if exhaustions.Load() != outage || len(s.logs.With("worker recovered")) != int(outage) {
						t.Errorf("%d calls of OnExhausted in %d outages; log: %q", exhaustions.Load(), outage, s.logs.With(""))
					}
				}
			})
		})
	}
}

// W10: The cause can change during an outage, so Ready names the failure of the latest retry.
func TestReadyNamesTheLatestFailureOfARetriedWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		errLater := errors.New("the password is wrong")
		firstRetry := time.Now().Add(time.Minute)
		s := newSupervised(t, worker.Config{Restarts: -1, RetryExhausted: time.Minute})
		s.add(t, "consumer", func(context.Context) error {
			if time.Now().Before(firstRetry) {
				return errBroken
			}
			return errLater
		})
		s.run(t)

		synctest.Sleep(time.Second)
		if err := s.Ready(t.Context()); !errors.Is(err, errBroken) {
			t.Errorf("before the retry: Ready = %v, want %v", err, errBroken)
		}

		synctest.Sleep(time.Minute)
		if err := s.Ready(t.Context()); !errors.Is(err, errLater) {
			t.Errorf("after the retry: Ready = %v, want %v", err, errLater)
		}
	})
}

// W10: A retry that returns nil only because it was stopped has not recovered.
func TestStopDuringARetryIsNoRecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		firstRetry := time.Now().Add(time.Minute)
		s := newSupervised(t, worker.Config{Restarts: -1, RetryExhausted: time.Minute})
		s.add(t, "consumer", func(ctx context.Context) error {
			if time.Now().Before(firstRetry) {
				return errBroken
			}
			<-ctx.Done()
			return nil
		})
		s.run(t)
		synctest.Sleep(time.Minute + time.Second)
		s.requireMetrics(t, "consumer", 1, 1, 0)

		s.stop()
		<-s.returned

		if err := s.Ready(t.Context()); !errors.Is(err, errBroken) || len(s.logs.With("recovered")) > 0 {
			t.Errorf("Ready = %v, log %q; want the worker still exhausted", err, s.logs.With(""))
		}
	})
}
