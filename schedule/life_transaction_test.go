package schedule_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// S1: A job may commit by itself. A script that commits is reported. Neither repeats a due time.
func TestJobThatCommitsRunsOnce(t *testing.T) {
	t.Parallel()
	for want, end := range map[string]func(context.Context, pgx.Tx) error{
		"": func(ctx context.Context, tx pgx.Tx) error {
			defer tx.Rollback(ctx)
			return tx.Commit(ctx)
		},
		"has ended the transaction": func(ctx context.Context, tx pgx.Tx) error {
			_, err := tx.Exec(ctx, "BEGIN; SELECT 1; COMMIT")
			return err
		},
	} {
		db := database(t)
		r := newReplica(t, db.Pool(t), "", "@every 100ms").run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
			if err := insertRun(ctx, tx, due); err != nil {
				return err
			}
			return end(ctx, tx)
		})
		await(t, db, "SELECT count(*) >= 3 FROM runs")
		r.stop()
		awaitAccount(t, db, "100 ms")
		if failures := r.logs.With("tick failed"); (len(failures) > 0) != (want != "") ||
			len(r.logs.With(want)) < len(failures) {
			t.Errorf("want failures with %q, got %q", want, failures)
		}
	}
}

// S1: A job that rolls back and returns nil fails with that cause. No other job is told of a rollback.
func TestJobThatRollsBackIsToldSo(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		rollsBack bool
		returned  error
		isTold    bool
	}{
		"nil after a rollback":             {true, nil, true},
		"an error after a rollback":        {true, errors.New("no invoice"), false},
		"the error of another transaction": {false, pgx.ErrTxClosed, false},
	} {
		db := database(t)
		r := newReplica(t, db.Pool(t), "", "@every 100ms").run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
			if test.rollsBack {
				defer tx.Rollback(ctx)
			}
			return cmp.Or(insertRun(ctx, tx, due), test.returned)
		})

		cause := cmp.Or(test.returned, pgx.ErrTxClosed).Error()
		pgtest.Eventually(t, time.Minute, name, func() (bool, string) {
			return len(r.logs.With(cause)) > 0, fmt.Sprint(r.logs.With(""))
		})
		r.stop()

		if isTold := len(r.logs.With("remove its Rollback")) > 0; isTold != test.isTold {
			t.Errorf("%s: told of a rollback: %v, want %v: %q", name, isTold, test.isTold, r.logs.With(""))
		}
		await(t, db, "SELECT count(*) = 0 FROM runs")
	}
}

// S5: The connection to a pooler goes silent during a run, whose backend keeps the job's row. The job goes on.
func TestJobSurvivesALostConnectionToAPooler(t *testing.T) {
	t.Parallel()
	db := database(t)
	bouncer, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: db.Server, Mode: "transaction"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = bouncer.Close() })
	var proxy *faultproxy.Proxy
	var isLost atomic.Bool
	pooled := (&pgtest.DB{DSN: bouncer.DSN(db.Name)}).Pool(t, func(c *pgxpool.Config) {
		if proxy, err = faultproxy.Start(fmt.Sprint("127.0.0.1:", c.ConnConfig.Port)); err != nil {
			t.Fatal(err)
		}
		c.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeExec
		c.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
			if !isLost.Load() {
				c.Port = proxy.Port()
			}
			return nil
		}
	})
	t.Cleanup(proxy.Close)
	r := newReplicaWith(t, leader.Config{Pool: db.Pool(t)}, pooled, "@every 100ms")
	r.Timeout = time.Second
	r.run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		if !isLost.Swap(true) {
			proxy.Cut()
			pooled.Reset()
		}
		return insertRun(ctx, tx, due)
	})
	await(t, db, "SELECT count(*) >= 2 FROM runs")
}
