package background_test

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// slowLog is a log handler that blocks in one line, as if its output were a full pipe.
type slowLog struct {
	logtest.Lines
	line    string
	reached chan struct{}
	release chan struct{}
}

func (h *slowLog) Handle(ctx context.Context, record slog.Record) error {
	if strings.Contains(record.Message, h.line) {
		close(h.reached)
		<-h.release
	}
	return h.Lines.Handle(ctx, record)
}

// newSlowReplica returns a replica whose log blocks in the line. beginDefinition returns when a definition has reached
// that line. The definition goes on when finish is called.
func newSlowReplica(t *testing.T, line string) (r *replica, beginDefinition func() (finish func())) {
	t.Helper()
	log := &slowLog{line: line, reached: make(chan struct{}), release: make(chan struct{})}
	runner, err := background.New(background.Config{
		Leader: &leadertest.Elector{}, Logger: slog.New(log), Registerer: prometheus.NewRegistry(),
	})
	if err != nil {
		t.Fatal(err)
	}
	runner.Everywhere("idle", func(ctx context.Context) error { return sleep(ctx, time.Hour) })

	return &replica{Runner: runner}, func() func() {
		var defining sync.WaitGroup
		defining.Go(func() {
			runner.Cron("report", "0 0 */2 * 1", func(context.Context, time.Time) error { return nil })
		})
		<-log.reached

		return func() {
			close(log.release)
			defining.Wait()
		}
	}
}

func TestRunReturnsLateWorkWhileItsDefinitionStillLogs(t *testing.T) {
	for _, line := range []string{"ambiguous spec", "defined too late"} {
		t.Run(line, func(t *testing.T) {
			r, beginDefinition := newSlowReplica(t, line)
			r.run(t).awaitReady(t)

			finish := beginDefinition()
			defer finish()

			for _, err := range []error{r.Ready(t.Context()), r.stop()} {
				if !strings.Contains(fmt.Sprint(err), `"report": it was defined after Run`) {
					t.Errorf("want the late work, got %v", err)
				}
			}
		})
	}
}

// Work whose definition began before Run is not late. Ready answers while Run waits for it.
func TestRunWaitsForADefinitionThatHasBegun(t *testing.T) {
	r, beginDefinition := newSlowReplica(t, "ambiguous spec")
	finish := beginDefinition()

	// A failure leaves Run behind, because it may be in a deadlock.
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	result := make(chan error, 1)
	go func() { result <- r.Run(ctx) }()
	pgtest.Eventually(t, 30*time.Second, "Run waits for the definition", runWaitsForMutex)

	answer := make(chan error, 1)
	go func() { answer <- r.Ready(ctx) }()
	select {
	case err := <-answer:
		if err == nil {
			t.Error("the replica is ready before its work is defined")
		}
	case <-time.After(30 * time.Second):
		t.Fatal("Ready blocks while Run waits")
	}

	finish()
	r.awaitReady(t)
	stop()
	if err := <-result; err != nil {
		t.Error(err)
	}
}

func (r *replica) awaitReady(t *testing.T) {
	t.Helper()
	pgtest.Eventually(t, 30*time.Second, "the replica is ready", func() (bool, string) {
		err := r.Ready(t.Context())
		return err == nil, fmt.Sprint(err)
	})
}

// runWaitsForMutex reads the stacks of all goroutines, because synctest.Wait does not notice a wait for a mutex.
func runWaitsForMutex() (waits bool, stacks string) {
	buffer := make([]byte, 1<<20)
	stacks = string(buffer[:runtime.Stack(buffer, true)])

	return slices.ContainsFunc(strings.Split(stacks, "\n\n"), func(stack string) bool {
		return strings.Contains(stack, "(*Runner).Run(") && strings.Contains(stack, "(*Mutex).Lock(")
	}), stacks
}
