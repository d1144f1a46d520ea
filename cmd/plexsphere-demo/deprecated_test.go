package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/cmd/plexsphere-demo/replica"
	"github.com/plexsphere/leader-exporter/cmd/plexsphere-demo/work"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// A replica processes all rows but those of its broken loop. The test then processes those without being the leader.
func TestDeprecatedPackagesRunAndVerifyAReplica(t *testing.T) {
	db := pgtest.Database(t)
	pool := db.Pool(t)
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Error(err)
		}
	}
	fault, err := replica.ParseBreak("error")
	check(err, work.Create(ctx, pool), work.Seed(ctx, pool, 0))
	running.Go(func() {
		check(replica.Run(ctx, replica.Options{
			Name: "api", Address: "127.0.0.1:0", DSN: db.DSN, LoopInterval: 200 * time.Millisecond, BootTimeout: time.Minute,
			Breaks: map[string]replica.Break{work.Archive().Loop: fault},
		}, slog.New(slog.DiscardHandler)))
	})
	pgtest.Eventually(t, time.Minute, "one row is left", func() (bool, string) {
		rows, err := work.Outstanding(ctx, pool)
		return rows == 1, fmt.Sprint(rows, err)
	})
	// Watch only now. On a busy machine, two polls can fit between the replica's lock and the lock of its term, and
	// then they have seen another holder.
	var leaders work.Leaders
	running.Go(func() { check(leaders.Watch(ctx, db.DSN)) })
	pgtest.Eventually(t, time.Minute, "one term", func() (bool, string) {
		return leaders.Terms() == 1, fmt.Sprint(leaders.Terms(), " terms")
	})
	account, err := work.Close(ctx, pool, time.Hour)
	if !strings.HasPrefix(fmt.Sprint(account.Err()), "audit-archiver row") {
		t.Errorf("Close = %v, %v; want the row of the broken loop", account.Err(), err)
	}
	_, err = work.Archive().Run(ctx, pool, work.Term, 7)
	check(err)
	pgtest.Eventually(t, time.Minute, "only that pass is a trespass", func() (bool, string) {
		checked, found, err := leaders.Trespasses(ctx, pool, 0)
		return checked > 1 && len(found) == 1 && strings.Contains(found[0], "fence 7 "), fmt.Sprint(checked, found, err)
	})
}

func TestDeprecatedStepsProcessAllRows(t *testing.T) {
	ctx, pool := t.Context(), pgtest.Database(t).Pool(t)
	errs := []error{work.Create(ctx, pool), work.Seed(ctx, pool, 0)}
	for _, s := range append(work.Ticked(), work.Archive(), work.Mirror(), work.Consume(), work.RemoveDurables(),
		work.Relay()) {
		if rows, err := s.Run(ctx, pool, work.Tick, 7); rows == 0 {
			t.Errorf("%s processed no row: %v", s.Loop, err)
		}
	}
	for range 3 {
		errs = append(errs, work.SwingCapacity(ctx, pool), work.Cross(ctx, pool, 90, 7))
	}
	account, err := work.Close(ctx, pool, time.Hour)
	if err := errors.Join(append(errs, err, account.Err())...); err != nil {
		t.Error(err)
	}
	if found, err := work.Hurried(ctx, pool, time.Hour); len(found) != 1 || !strings.Contains(found[0], "3 passes") {
		t.Errorf("Hurried = %q, %v; want the three crossings", found, err)
	}
}
