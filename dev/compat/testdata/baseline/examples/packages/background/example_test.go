package background_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// A service passes its pool instead of this fake elector.
func Example() {
	elector := &leadertest.Elector{}
	elector.Lead()
	bg, err := background.New(background.Config{Leader: elector, Registerer: prometheus.NewRegistry()})
	if err != nil {
		fmt.Println(err)
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	bg.Every("expire", time.Minute, func(context.Context) error {
		fmt.Println("the first pass runs when the term begins")
		stop()
		return nil
	})
	fmt.Println(bg.Run(ctx))
	// Output:
	// the first pass runs when the term begins
	// <nil>
}

// A service that shares its database with others names its election, so that it has a leader of its own.
func ExampleNew() {
	var ctx context.Context // ends on SIGTERM
	var pool *pgxpool.Pool

	bg, err := background.New(background.Config{Pool: pool, Election: "billing"})
	if err != nil {
		fmt.Println(err)
		return
	}
	bg.CronTx("invoices", "0 3 * * *", writeInvoices, background.Timeout(time.Hour))
	fmt.Println(bg.Run(ctx))
}

// Do calls its function only on the leader.
func ExampleRunner_Do() {
	elector := &leadertest.Elector{} // a service passes its pool instead
	bg, err := background.New(background.Config{Leader: elector, Registerer: prometheus.NewRegistry()})
	if err != nil {
		fmt.Println(err)
		return
	}
	work := func(context.Context) error { return nil }
	fmt.Println(bg.Do(context.Background(), work))
	elector.Lead()
	fmt.Println(bg.Do(context.Background(), work))
	// Output:
	// false <nil>
	// true <nil>
}

func ExampleRunner_Run() {
	bg, err := background.New(background.Config{Leader: &leadertest.Elector{}, Registerer: prometheus.NewRegistry()})
	if err != nil {
		fmt.Println(err)
		return
	}
	bg.Every("report", 24*time.Hour, func(context.Context) error { return nil })
	fmt.Println(bg.Run(context.Background()))
	// Output:
	// background: work "report": the period of 24h0m0s is more than an hour: use Cron or CronTx
}

// docs/testing.md shows the next test.

func TestRemindersRunOnTheLeaderOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		elector := &leadertest.Elector{}
		bg, err := background.New(background.Config{Leader: elector, Registerer: prometheus.NewRegistry()})
		if err != nil {
			t.Fatal(err)
		}
		var passes atomic.Int32
		bg.Every("reminders", time.Minute, func(context.Context) error { passes.Add(1); return nil })
		go func() {
			if err := bg.Run(t.Context()); err != nil {
				t.Error(err)
			}
		}()
		time.Sleep(time.Hour) // as a standby
		elector.Lead()
		time.Sleep(90 * time.Second)
		if passes.Load() != 2 {
			t.Errorf("%d passes, want one at once and one after a minute", passes.Load())
		}
	})
}
