//go:build long

package schedule_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
	"github.com/plexsphere/leader-exporter/leader"
)

// runCrashingReplica has a job that ends the process sooner than the healthy one can finish.
func runCrashingReplica(t *testing.T, dsn string) {
	t.Helper()
	pool := (&pgtest.DB{DSN: dsn}).Pool(t)
	r := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: 250 * time.Millisecond}, pool, "@every 100ms")
	r.Logger = slog.New(slog.NewTextHandler(os.Stdout, nil))
	r.start(t, r.job(t, "culprit", func(context.Context, pgx.Tx, time.Time) error {
		_, _ = pool.Exec(t.Context(), "INSERT INTO crashes SELECT clock_timestamp()")
		os.Exit(3)
		return nil
	}), r.job(t, "healthy", func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		time.Sleep(100 * time.Millisecond)
		return insertRun(ctx, tx, due)
	}))
	_, _ = io.Copy(io.Discard, os.Stdin) // ends with the test's process
}

// pod restarts a replica as Kubernetes does: after 10 seconds, then twice as late up to five minutes, and after 10
// seconds again once it has run for ten minutes. Its times are the database's.
type pod struct {
	exited         chan struct{} // nil while it waits for its restart
	started, until time.Time
	backoff        time.Duration
}

// tend notices an exit, and starts the replica when that is due.
func (p *pod) tend(t *testing.T, now time.Time, dsn string, log io.Writer) {
	t.Helper()
	select {
	case <-p.exited:
		if now.Sub(p.started) > 10*time.Minute {
			p.backoff = 0
		}
		p.backoff = min(max(2*p.backoff, 10*time.Second), 5*time.Minute)
		p.exited, p.until = nil, now.Add(p.backoff)
	default:
	}
	if p.exited != nil || now.Before(p.until) {
		return
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env, cmd.Stdout = append(os.Environ(), replicaDSN+"="+dsn), log
	if _, err := cmd.StdinPipe(); err != nil || cmd.Start() != nil {
		t.Fatal("the replica does not start")
	}
	exited := make(chan struct{})
	go func() { _ = cmd.Wait(); close(exited) }()
	t.Cleanup(func() { <-exited })
	p.exited, p.started = exited, now
}

// S14: One job ends its process at each run, for a day. The database's clock jumps whenever the leader waits, or no
// replica is alive. The healthy job succeeds during each wait, and the culprit is named.
func TestLongJobThatCrashesItsProcessBacksOff(t *testing.T) {
	if dsn := os.Getenv(replicaDSN); dsn != "" {
		runCrashingReplica(t, dsn)
		return
	}
	db := database(t)
	shiftClock(t, db, "0")
	execute(t, db, "CREATE TABLE crashes (at timestamptz)")
	conn, begin := db.Connect(t), time.Now()
	var log syncbuf.Buffer
	var pods [3]pod
	var now, jumped time.Time
	var succeeded bool
	tend := func() {
		if err := conn.QueryRow(t.Context(), `SELECT clock_timestamp(), EXISTS (SELECT FROM runs WHERE due > $1)`,
			jumped).Scan(&now, &succeeded); err != nil {
			t.Fatal(err)
		}
		for i := range pods {
			pods[i].tend(t, now, db.DSN, &log)
		}
	}
	jump := func(by time.Duration) {
		jumped = now.Add(by)
		execute(t, db, fmt.Sprintf("UPDATE shift SET by = by + interval '%d us'", by.Microseconds()))
	}
	until := func(fact string, holds func() bool) {
		t.Helper()
		pgtest.Eventually(t, maxWait, fact, func() (bool, string) {
			if tend(); !slices.ContainsFunc(pods[:], func(p pod) bool { return p.exited != nil }) {
				jump(10 * time.Second)
			}
			return holds(), log.String()
		})
	}
	for n := 2; now.Sub(begin) < 24*time.Hour && n <= 41; n++ {
		var found []string
		announcement := regexp.MustCompile(fmt.Sprintf(`loop=culprit due=.* times=%d .*retry_in=(\S+)\n`, n))
		until("the next wait", func() bool { found = announcement.FindStringSubmatch(log.String()); return found != nil })
		wait, _ := time.ParseDuration(found[1])
		if wait > time.Minute {
			jump(wait - time.Minute)
			until("the healthy job succeeds", func() bool { return succeeded })
		}
		jump(min(wait, time.Minute))
	}
	var inDay int
	var closest time.Duration
	if err := conn.QueryRow(t.Context(), `SELECT count(*), min(gap) FILTER (WHERE at > $1::timestamptz + interval '2h')
		FROM (SELECT at, at - lag(at) OVER (ORDER BY at) AS gap FROM crashes) AS c WHERE at < $1 + interval '24h'`, begin).
		Scan(&inDay, &closest); err != nil {
		t.Fatal(err)
	}
	// The hour lies between the starts of two attempts, which precede the crashes by a moment.
	if t.Logf("%d crashes in a day, at last %v apart", inDay, closest); inDay > 40 || closest < time.Hour-5*time.Second {
		t.Error("want at most 40, and one an hour after the second hour")
	}
	if j := awaitJob(t, db, "culprit", inState(jobtable.Failing)); !strings.Contains(j.Error, "may crash its process") {
		t.Errorf("%+v", j)
	}
}
