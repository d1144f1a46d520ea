package lockwatch_test

import (
	"context"
	"fmt"
	"os"
	"os/signal"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// This example prints each change of the leader until Ctrl-C.
func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	watcher, err := lockwatch.New(lockwatch.Config{
		ConnConfig: func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(os.Getenv("DATABASE_URL")) },
		Locks:      []lockwatch.Lock{{Name: "background-leader", Key: lockkey.BackgroundLeader()}},
		OnSnapshot: func(s lockwatch.Snapshot) {
			for _, term := range s.Changes {
				if term.End.IsZero() {
					fmt.Println(term.Holder.ApplicationName, "has the lock")
				} else {
					fmt.Println(term.Holder.ApplicationName, "no longer has the lock")
				}
			}
		},
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	_ = watcher.Run(ctx) // continues after failed polls, and returns nil
}

// This example asks once who leads.
func ExampleWatcher_Poll() {
	watcher, err := lockwatch.New(lockwatch.Config{
		ConnConfig: func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(os.Getenv("DATABASE_URL")) },
		Locks:      []lockwatch.Lock{{Name: "reports", Key: lockkey.Bigint(42)}},
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	snapshot, err := watcher.Poll(context.Background())
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, lock := range snapshot.Locks {
		if lock.Verdict.Leads() {
			fmt.Println(lock.Holder().ApplicationName, "leads in", lock.Datname)
		} else {
			fmt.Println("nobody leads in", lock.Datname+":", lock.Verdict)
		}
	}
}

// Snapshot never waits for the server. Until a poll has succeeded, its Err says why the locks are unknown.
func ExampleWatcher_Snapshot() {
	watcher, err := lockwatch.New(lockwatch.Config{
		ConnConfig: func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(os.Getenv("DATABASE_URL")) },
		Locks:      []lockwatch.Lock{{Name: "background-leader", Key: lockkey.BackgroundLeader()}},
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	if snapshot := watcher.Snapshot(); snapshot.Err != nil {
		fmt.Println("unknown:", snapshot.Err)
	}
	// Output: unknown: the target has not been polled yet
}
