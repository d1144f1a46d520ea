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
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/build"
	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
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
		return insertRun(ctx, tx, due)
	})
	_, _ = io.Copy(io.Discard, os.Stdin) // ends with the test's process
}

// S1: Three processes commit 500 due times while their leader is killed, cut off, or loses its sessions unnoticed, and
// while the server crashes. After each fault the job runs again. Each due time has one commit or counts as missed.
// One replica is of the baseline, and an operator runs, skips and pauses the job all the time.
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
	programs := [3]string{buildEarlierReplica(t), os.Args[0], os.Args[0]}
	start := func(i int) {
		cmd := exec.CommandContext(t.Context(), programs[i], "-test.run=^"+t.Name()+"$")
		dsn := fmt.Sprintf("postgres://postgres@%s/%s?sslmode=disable&application_name=%d", networks[i].Addr(), db.Name, i)
		cmd.Env = append(os.Environ(), replicaDSN+"="+dsn)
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
		await(t, db, "SELECT count(*) > 0 FROM runs") // so the baseline leads first
	}
	stopOperator := keepOperating(t, db)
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
	if done := stopOperator(); slices.Contains(done, 0) {
		t.Errorf("commands that have succeeded, of each kind: %v", done)
	}
	await(t, db, "SELECT count(*) = count(DISTINCT due) AND bool_and(at >= due) FROM runs")
	execute(t, db, "ALTER TABLE runs RENAME TO every_run; CREATE VIEW runs AS SELECT * FROM every_run WHERE "+
		fmt.Sprintf(isRegular, "due"))
	awaitAccount(t, db, "20ms")
}

// isRegular is the condition for a due time of the spec, unlike one that an operator has added.
const isRegular = "extract(epoch FROM %s) %% 0.02 = 0"

// keepOperating sends random commands until stop is called. That returns how many of each kind have succeeded.
func keepOperating(t *testing.T, db *pgtest.DB) (stop func() []int) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	pool, job := db.Pool(t), schedule.Ref{Name: "invoices"}
	pause := func() error { _, err := schedule.Pause(ctx, pool, job, 100*time.Millisecond); return err }
	commands := []func() error{
		func() error { return schedule.RunNow(ctx, pool, job) },
		pause,
		func() error { return schedule.Resume(ctx, pool, job) },
		func() error { // an added due time that is skipped would count as missed too
			err := pool.QueryRow(ctx, "SELECT FROM plexsphere_schedule WHERE "+fmt.Sprintf(isRegular, "next_due")).Scan()
			if err == nil {
				_, err = schedule.Skip(ctx, pool, job)
			}
			return err
		},
	}
	done := make([]int, len(commands))
	var running sync.WaitGroup
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(rand.N(200 * time.Millisecond)) {
			if i := rand.N(len(commands)); commands[i]() == nil {
				done[i]++
			}
		}
	})
	stop = func() []int { cancel(); running.Wait(); return done }
	t.Cleanup(func() { stop() })
	return stop
}

// buildEarlierReplica returns a replica of the baseline, or one of today if git lacks that commit.
func buildEarlierReplica(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "earlier")
	err := os.CopyFS(filepath.Dir(program), os.DirFS("testdata/earlier"))
	if err == nil {
		err = build.WithBaseline(t.Context(), filepath.Dir(program), "main.go", program)
	}
	if errors.Is(err, build.ErrNoCommit) {
		t.Log("all replicas are of today:", err)
		return os.Args[0]
	}
	if err != nil {
		t.Fatal(err)
	}
	return program
}
