package leader_test

import (
	"context"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestMain(m *testing.M) {
	if order := os.Getenv(processConfigEnv); order != "" {
		if err := runReplicaProcess(order); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	pgtest.Main(m)
}

// startProcess starts a replica as a process.
func startProcess(t *testing.T, dsn string) *child.Child {
	t.Helper()
	cmd := processConfig{Name: "process", DSN: dsn, CheckInterval: shortInterval, JobInterval: time.Hour}.command(t)
	cmd.Stderr = t.Output()
	process, err := child.Start(cmd, syscall.SIGKILL)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = process.Signal(syscall.SIGCONT)
		_ = process.Stop(context.Background(), syscall.SIGKILL)
	})
	return process
}

// R9: If a leader's process is paused with SIGSTOP, the server ends its session, and another replica leads. When
// the process continues, it is a standby.
func TestPostgresPausedLeaderProcessIsReplaced(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	process := startProcess(t, db.DSN)
	paused := awaitHolder(t, admin)
	r := newReplica(t, db.Pool(t), shortInterval).run(t)
	if err := process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, r)
	if isBackend(t, admin, paused) {
		t.Errorf("backend %d of the paused process still exists", paused)
	}
	pid := awaitHolder(t, admin)
	if err := process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	pgtest.Eventually(t, maxWait, "the process asks for the lock again", func() (bool, string) {
		var asked int
		err := admin.QueryRow(t.Context(), `SELECT count(*) FROM pg_stat_activity
			WHERE query LIKE '%pg_try_advisory_lock%' AND state = 'idle' AND pid <> $1 AND datname = current_database()`,
			int32(pid)).Scan(&asked)
		return asked >= 1, fmt.Sprint(asked, err)
	})
	if got := awaitHolder(t, admin); got != pid {
		t.Errorf("the lock moved from backend %d to %d when the paused process continued", pid, got)
	}
	r.requireLeader(t)
}

// R8: If a leader's process is killed, its socket closes, and a standby leads at its next check.
func TestPostgresKilledLeaderProcessIsReplaced(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	process := startProcess(t, db.DSN)
	awaitHolder(t, db.Connect(t))
	r := newReplica(t, db.Pool(t), shortInterval).run(t)
	if err := process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, r)
}
