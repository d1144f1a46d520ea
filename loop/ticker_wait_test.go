package loop_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/loop"
)

// T13: A pass that waits for a connection says so in the loop's log, with the loop's name.
func TestPassThatWaitsForAConnectionNamesItsLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, r := leadertest.NewServer(t).Client("a"), newRig()
		full := client.Pool(t, func(c *pgxpool.Config) { c.MaxConns = 1 })
		request, err := full.Acquire(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer request.Release()
		elector, err := leader.New(leader.Config{Pool: client.Pool(t), Logger: slog.New(r.logs)})
		if err != nil {
			t.Fatal(err)
		}
		var logs syncbuf.Buffer
		config := r.config()
		config.Leader, config.Logger = elector, slog.New(slog.NewTextHandler(&logs, nil))
		ticker, err := loop.NewTicker(config, func(term context.Context) error {
			return leader.BeginFunc(term, full, func(pgx.Tx) error { return nil })
		})
		if err != nil {
			t.Fatal(err)
		}
		newRig().run(t, elector.Run)
		r.run(t, ticker.Run)
		synctest.Sleep(every + checkInterval)
		if want := `"background work waits for a connection" loop=sweep after=5s`; !strings.Contains(logs.String(), want) {
			t.Errorf("the log is %q, want %q", logs.String(), want)
		}
	})
}
