package guardtx_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"sync/atomic"
	"testing"
	"time"
	"weak"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R45: A cancel request gets as long as one of pgx, but the row is freed without its answer.
func TestCancelRequestOutlastsTheCut(t *testing.T) {
	t.Parallel()
	db, term := lead(t)

	var isArmed atomic.Bool
	requests := make(chan context.Context, 1)
	pool := db.Pool(t, func(c *pgxpool.Config) {
		dial := c.ConnConfig.DialFunc
		c.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			if isArmed.Swap(false) {
				requests <- ctx
				<-t.Context().Done()
			}
			return dial(ctx, network, address)
		}
	})

	err := guardtx.Run(term, pool, pgx.TxOptions{}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(term, updateRow); err != nil {
			return err
		}

		began := time.Now()
		isArmed.Store(true)
		expire(term, tx)
		await(t, db, rowIsFree)

		request := <-requests
		deadline, _ := request.Deadline()
		if deadline.Sub(began) < 15*time.Second || errors.Is(request.Err(), context.Canceled) {
			t.Errorf("the request has %v, and has ended with %v", deadline.Sub(began), request.Err())
		}
		return nil
	})
	requireMention(t, err, hungCause)
}

// R45: Nothing refers to a transaction whose function has returned soon after its context.
func TestCancelledTransactionKeepsNoMemory(t *testing.T) {
	t.Parallel()
	db, term := lead(t)
	pool := db.Pool(t)

	type requestKey struct{}
	type request [1 << 10]byte
	var kept []weak.Pointer[request]
	for range 10 {
		value := new(request)
		kept = append(kept, weak.Make(value))

		ctx, cancel := context.WithCancel(context.WithValue(term, requestKey{}, value))
		err := guardtx.Run(ctx, pool, pgx.TxOptions{}, func(tx pgx.Tx) error {
			_, errBefore := tx.Exec(ctx, updateRow)
			cancel()
			_, errAfter := tx.Exec(term, updateRow) // The wait for the function begins meanwhile.
			return errors.Join(errBefore, errAfter, ctx.Err())
		})
		cancel()
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("Run = %v", err)
		}
	}

	// The wait for a hung function would last a minute.
	pgtest.Eventually(t, maxWait/2, "the values of the contexts are collected", func() (bool, string) {
		runtime.GC()
		for i, value := range kept {
			if value.Value() != nil {
				return false, fmt.Sprint("transaction ", i, " is kept")
			}
		}
		return true, ""
	})
}

// R45: Neither a short check interval nor a fake elector shortens the second that a function gets.
func TestHungFunctionGetsASecond(t *testing.T) {
	t.Parallel()
	db, term := lead(t)
	quick := *termctx.From(term)
	quick.Interval = 100 * time.Millisecond

	elector := &leadertest.Elector{}
	elector.Lead()
	fake, cancel, _ := elector.Term(t.Context())
	defer cancel()

	for name, term := range map[string]context.Context{"short interval": termctx.With(term, &quick), "fake": fake} {
		logs := &logtest.Lines{}
		ctx := termctx.WithWork(term, "billing", slog.New(logs))

		err := guardtx.Run(ctx, db.Pool(t), pgx.TxOptions{}, func(tx pgx.Tx) error {
			began := time.Now()
			expire(ctx, tx)
			pgtest.Eventually(t, maxWait, "the transaction is ended", func() (bool, string) {
				return len(logs.With(hungReport)) == 1, fmt.Sprint(logs.With(""))
			})

			if waited := time.Since(began); waited < time.Second {
				t.Errorf("%s: the function got %v", name, waited)
			}
			return nil
		})
		requireMention(t, err, hungCause)
	}
}
