//go:build long

package schedule_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

const replicaDSN = "SCHEDULE_TEST_REPLICA"

// runReplica is the process of one replica. Its job spends half of the time in its transaction.
func runReplica(t *testing.T, dsn string) {
	t.Helper()
	r := newReplica(t, (&pgtest.DB{DSN: dsn}).Pool(t), "", "@every 20ms")
	var err error
	if r.elector, err = leader.New(leader.Config{Pool: r.Pool, CheckInterval: 250 * time.Millisecond}); err != nil {
		t.Fatal(err)
	}
	r.Leader = r.elector
	r.run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		defer time.Sleep(10 * time.Millisecond)
		return record(ctx, tx, due)
	})
	_, _ = io.Copy(io.Discard, os.Stdin) // ends with the test's process
}

// S1: Three processes commit 500 due times while their leader is killed, cut off, or loses its sessions unnoticed, and
// while the server crashes. After each fault the job runs again. Each due time has one commit or counts as missed.
func TestLongDueTimesCommitOnceUnderFaults(t *testing.T) {
	if dsn := os.Getenv(replicaDSN); dsn != "" {
		runReplica(t, dsn)
		return
	}
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"synchronous_commit": "on"}})
	db := pgtest.On(t, server)
	execute(t, db, "CREATE TABLE runs (due timestamptz, at timestamptz DEFAULT clock_timestamp(), "+
		"replica int DEFAULT current_setting('application_name')::int)")
	var networks [3]*faultproxy.Proxy
	var kill [3]func()
	start := func(i int) {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), fmt.Sprintf(
			"%s=postgres://postgres@%s/%s?sslmode=disable&application_name=%d", replicaDSN, networks[i].Addr(), db.Name, i))
		if _, err := cmd.StdinPipe(); err != nil || cmd.Start() != nil {
			t.Fatal("the replica does not start")
		}
		kill[i] = sync.OnceFunc(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
		t.Cleanup(kill[i])
	}
	for i := range networks {
		var err error
		if networks[i], err = faultproxy.Start(fmt.Sprint("127.0.0.1:", server.Port())); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(networks[i].Close)
		start(i)
	}
	await(t, db, "SELECT count(*) > 0 FROM runs")
	for round, runs, i := 0, 0, 0; runs < 500; round++ {
		const last = "SELECT count(*) OVER (), replica FROM runs ORDER BY at DESC"
		if err := db.Connect(t).QueryRow(t.Context(), last).Scan(&runs, &i); err != nil {
			t.Fatal(err)
		}
		time.Sleep(rand.N(20 * time.Millisecond))
		[]func(){func() { kill[i](); start(i) }, networks[i].Cut, networks[i].Isolate, func() {
			if err := errors.Join(server.Stop(pgserver.Immediate), server.Start(t.Context())); err != nil {
				t.Fatal(err)
			}
		}}[round%4]()
		await(t, db, fmt.Sprint("SELECT count(*) > ", runs+30, " FROM runs"))
		networks[i].Heal()
		t.Logf("fault %d after %d runs", round+1, runs)
	}
	awaitAccount(t, db, "20ms")
}
