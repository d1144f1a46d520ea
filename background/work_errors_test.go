package background_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

type causeError struct{ cause error }

func (e *causeError) Error() string { return "caused" + fmt.Sprint(e.cause == nil) }
func (e *causeError) Unwrap() error { return e.cause }

type pickyError struct{}

func (pickyError) Error() string { return "picky" }
func (pickyError) Is(error) bool { panic("unexpected target") }

type exitError struct{}

func (exitError) Error() string { runtime.Goexit(); return "" }

type unprintable struct{}

func (u unprintable) String() string { panic(u) }

// awkwardEnds are ways to fail on which the library or the database could choke.
func awkwardEnds() map[string]func() error {
	cycle := &causeError{}
	cycle.cause = cycle
	return map[string]func() error{
		"nil pointer":          func() error { return (*causeError)(nil) },
		"wrapped nil pointer":  func() error { return fmt.Errorf("save: %w", (*pgconn.PgError)(nil)) },
		"cycle":                func() error { return errors.Join(errBroken, cycle) },
		"Is panics":            func() error { return pickyError{} },
		"Error exits":          func() error { return exitError{} },
		"bad text":             func() error { return errors.New("\x00\xff€" + strings.Repeat("ä", 5000)) },
		"panic of nil pointer": func() error { panic((*causeError)(nil)) },
		"unprintable panic":    func() error { panic(unprintable{}) },
		"lost leadership":      func() error { return leader.ErrLeadershipLost },
	}
}

// T18: Each kind of work fails once in each awkward way. That is one failure, which rolls back and which the table of
// attempts has, even in a database whose encoding refuses the text. The next call succeeds.
func TestPostgresAwkwardErrorsAreOrdinaryFailures(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	conn, name := db.Connect(t), db.Name+"_euc"
	create := "CREATE DATABASE " + name + " ENCODING EUC_JP LOCALE 'C' TEMPLATE template0"
	if _, err := conn.Exec(t.Context(), create); err != nil {
		t.Fatal(err)
	}
	pool := poolOf(t, &pgtest.DB{DSN: db.Server.DSN(name)}, 8)
	if _, err := pool.Exec(t.Context(), "CREATE TABLE done (name text, call int)"); err != nil {
		t.Fatal(err)
	}
	r := newReplica(t, background.Config{Pool: pool, Drain: -1})
	for way, fail := range awkwardEnds() {
		work := func(kind string) func(context.Context, pgx.Tx, time.Time) error {
			var calls atomic.Int32
			return func(ctx context.Context, tx pgx.Tx, _ time.Time) error {
				_, err := tx.Exec(ctx, "INSERT INTO done VALUES ($1, $2)", kind+way, calls.Add(1))
				if calls.Load() == 1 {
					return fail()
				}
				return err
			}
		}
		guarded := func(kind string) func(context.Context) error {
			inside := work(kind)
			return func(ctx context.Context) error {
				return leader.BeginFunc(ctx, pool, func(tx pgx.Tx) error { return inside(ctx, tx, time.Time{}) })
			}
		}
		cron := guarded("Cron ")
		r.CronTx("CronTx "+way, "@every 1s", work("CronTx "))
		r.Cron("Cron "+way, "@every 1s", func(ctx context.Context, _ time.Time) error { return cron(ctx) })
		r.Every("Every "+way, time.Second, guarded("Every "))
		r.WhileLeader("WhileLeader "+way, guarded("WhileLeader "))
		var hasFailed atomic.Bool
		r.Everywhere("Everywhere "+way, func(context.Context) error {
			if !hasFailed.Swap(true) {
				return fail()
			}
			return nil
		})
	}
	r.run(t)
	ways := len(awkwardEnds())
	pgtest.Eventually(t, maxWait, "all work has failed once, and then succeeded", func() (bool, string) {
		var succeeded, kept, recorded int
		err := pool.QueryRow(t.Context(), `SELECT count(DISTINCT name), count(*) FILTER (WHERE call = 1),
			(SELECT count(*) FROM plexsphere_schedule_attempts WHERE error <> '' AND error !~ 'interrupted') FROM done`).
			Scan(&succeeded, &kept, &recorded)
		ticks, workers := len(r.logs.With("tick failed")), len(r.logs.With("worker failed"))
		return succeeded == 4*ways && kept == 0 && recorded == 2*ways && ticks == 3*ways && workers == 2*ways,
			fmt.Sprint(succeeded, kept, recorded, ticks, workers, err, r.logs.With("could not record"))
	})
}
