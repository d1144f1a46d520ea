// Package testapp is the application around the elector in fault tests.
//
// Its job updates one row in a guarded transaction, and then writes to a store that compares fences. Its requests keep
// the pool full. A test creates a [Service], runs an [App] in each replica, and can hold the job while it injects a
// fault.
package testapp

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
)

// ResumeIntervals is the number of check intervals within which the job must succeed again after a fault.
const ResumeIntervals = 6

// App is the application of one replica. Neither its job nor its requests have a timeout.
type App struct {
	Name    string
	Service Address         // without it, the job only calls Began
	Elector *leader.Elector // the caller runs it
	Pool    *pgxpool.Pool   // with the Tracer of Service
	Busy    bool            // requests compete for Pool
	Every   time.Duration   // the period of the job
	Logger  *slog.Logger

	// The job calls these functions in this order, on one goroutine. value is the new value of the row.
	Began     func(term context.Context) // optional
	Updated   func(term context.Context, tx pgx.Tx, value int64) error
	Committed func(value int64)
}

// Run runs the job and the requests until ctx ends. It logs the result of a pass if that of the last one was another.
func (a *App) Run(ctx context.Context) {
	const waiting = 2 // requests for which the pool has no connection
	var requests sync.WaitGroup
	defer requests.Wait()
	if a.Busy {
		for range a.Pool.Stat().MaxConns() + waiting {
			requests.Go(func() { a.sendRequests(ctx) })
		}
	}
	for last := ""; pause(ctx, a.Every); {
		ran, err := a.Elector.Do(ctx, a.pass)
		if result := fmt.Sprint(err); ran && result != last {
			a.Logger.InfoContext(ctx, "pass ended", slog.String("error", result))
			last = result
		}
	}
}

// sendRequests sends queries that occupy a connection, but no processor.
func (a *App) sendRequests(ctx context.Context) {
	for ctx.Err() == nil {
		if _, err := a.Pool.Exec(ctx, "SELECT pg_sleep(0.1 * random())"); err != nil {
			pause(ctx, 100*time.Millisecond)
		}
	}
}

// pass does not step down if the store rejects its fence. That would hide a fence that is too low.
func (a *App) pass(term context.Context) error {
	if a.Began != nil {
		a.Began(term)
	}
	if a.Service == (Address{}) {
		return nil
	}
	fence, _ := leader.FenceFrom(term)
	var value int64
	err := leader.BeginFunc(term, a.Pool, func(tx pgx.Tx) error {
		if err := tx.QueryRow(term, increment, a.Service.Row, fence).Scan(&value); err != nil {
			return err
		}
		if err := a.Updated(term, tx, value); err != nil {
			return err
		}
		return a.Service.reach(term, InTransaction)
	})
	if err != nil {
		return err
	}
	a.Committed(value)
	return a.Service.post(term, fmt.Sprintf("/store/%s/%d", a.Name, fence))
}

// pause waits. It returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}
