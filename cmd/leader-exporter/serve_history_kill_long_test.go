//go:build long

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// holding is a period in which a session really held the lock, by the server's clock.
type holding struct {
	pid            uint32
	begin, locked  time.Time // just before the session requested the lock, and just after it got it
	unlocking, end time.Time // just before the session released the lock, and just after
}

// changeLeaders lets one session after the other hold the lock until ctx ends. It returns when each one held it.
func changeLeaders(ctx context.Context, dsn string) (holdings []holding, err error) {
	around := func(conn *pgx.Conn, call string) (before, after time.Time, err error) {
		err = conn.QueryRow(context.WithoutCancel(ctx),
			"SELECT statement_timestamp(), clock_timestamp() FROM (SELECT "+call+"(1886156915, 1) OFFSET 0) AS done").
			Scan(&before, &after)
		return before, after, err
	}
	for ctx.Err() == nil {
		conn, err := pgx.Connect(context.WithoutCancel(ctx), dsn)
		if err != nil {
			return holdings, err
		}
		t := holding{pid: conn.PgConn().PID()}
		if t.begin, t.locked, err = around(conn, "pg_advisory_lock"); err != nil {
			return holdings, err
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Duration(rand.Int64N(int64(80 * time.Millisecond)))):
		}
		if t.unlocking, t.end, err = around(conn, "pg_advisory_unlock"); err != nil {
			return holdings, err
		}
		holdings = append(holdings, t)
		if err := conn.Close(context.WithoutCancel(ctx)); err != nil {
			return holdings, err
		}
	}
	return holdings, nil
}

// written returns the terms of a history file, oldest first.
func written(t *testing.T, path string) []history.Entry {
	t.Helper()
	store, err := history.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	page, err := store.Terms(history.Query{Limit: 1_000_000})
	if err != nil {
		t.Fatal(err)
	}
	slices.Reverse(page.Terms)
	return page.Terms
}

// The exporter is killed 50 times while leaders change. The history must stay readable, keep all terms, and contain no
// duplicate or wrong ones.
func TestLoadHistorySurvivesKills(t *testing.T) {
	db := pgtest.Database(t)
	ctx, stop := context.WithCancel(t.Context())
	var changing sync.WaitGroup
	var truth []holding
	changing.Go(func() {
		var err error
		if truth, err = changeLeaders(ctx, db.DSN); err != nil {
			t.Error(err)
		}
	})
	path := filepath.Join(t.TempDir(), "history")
	var before []history.Entry
	for life := range 50 {
		output := &syncbuf.Buffer{}
		exporter := exec.Command("leader-exporter", "--poll.interval=5ms", "--poll.max-duty-cycle=1",
			"--web.listen-address=127.0.0.1:0", "--history.path="+path)
		exporter.Env = append(exporter.Environ(), "LEADER_EXPORTER_DSN="+db.DSN)
		exporter.Stdout, exporter.Stderr = output, output
		if err := exporter.Start(); err != nil {
			t.Fatal(err)
		}
		if life%5 != 0 { // every fifth exporter is killed while it starts
			pgtest.Eventually(t, patience, "the exporter serves", func() (bool, string) {
				return listening.MatchString(output.String()), output.String()
			})
		}
		time.Sleep(time.Duration(rand.Int64N(int64(400 * time.Millisecond)))) // kill it at a random moment
		if err := exporter.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		_ = exporter.Wait() // always an error, because it was killed
		if text := output.String(); strings.Contains(text, "level=ERROR") || strings.Contains(text, "history not saved") {
			t.Fatalf("life %d: %s", life, output)
		}
		if _, err := os.Stat(path); life == 0 && errors.Is(err, os.ErrNotExist) {
			continue // killed before it created the file
		}
		now := written(t, path)
		requireKept(t, before, now)
		before = now
	}
	stop()
	changing.Wait()
	requireTrue(t, before, truth)
	fmt.Printf("50 kills: %d of %d terms in the history\n", len(before), len(truth))
	if len(before) < len(truth)/5 {
		t.Errorf("%d of %d terms in the history", len(before), len(truth))
	}
}

// requireKept requires that no term is lost, and that no end changes.
func requireKept(t *testing.T, before, now []history.Entry) {
	t.Helper()
	for _, old := range before {
		i := slices.IndexFunc(now, func(e history.Entry) bool {
			return e.Holder.PID == old.Holder.PID && e.Start.Equal(old.Start)
		})
		if i < 0 || !old.End.IsZero() && !now[i].End.Equal(old.End) {
			t.Fatalf("the term %+v was written, and is now gone or another", old)
		}
	}
}

// requireTrue requires that each term matches a period in which the session really held the lock, and that no two terms
// match the same one.
func requireTrue(t *testing.T, terms []history.Entry, truth []holding) {
	t.Helper()
	taken := make(map[int]bool)
	for _, e := range terms {
		i := slices.IndexFunc(truth, func(was holding) bool {
			seen := e.LastSeen
			if seen.Equal(e.Start) {
				seen = e.Start.Add(-time.Second) // only one poll saw it, which took less than a second
			}
			return was.pid == e.Holder.PID && !e.Start.Before(was.begin) && !seen.After(was.end)
		})
		if i < 0 {
			t.Errorf("the term of backend %d from %v to %v, last seen %v, never was", e.Holder.PID, e.Start, e.End, e.LastSeen)
			continue
		}
		if taken[i] {
			t.Errorf("the term of backend %d from %v on is in the history twice", truth[i].pid, truth[i].begin)
		}
		taken[i] = true
		if !e.End.IsZero() && e.End.Before(truth[i].unlocking) || e.StartedAfter.After(truth[i].locked) {
			t.Errorf("the term of backend %d began after %v and ended before %v; it really was from %v to %v",
				e.Holder.PID, e.StartedAfter, e.End, truth[i].locked, truth[i].unlocking)
		}
	}
}
