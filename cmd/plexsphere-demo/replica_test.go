package main

import (
	"context"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

func TestExampleOfReplicaLeads(t *testing.T) {
	db := pgtest.Database(t)
	export, command, _ := strings.Cut(replicaExample, "\n")
	variable, _, _ := strings.Cut(strings.TrimPrefix(export, "export "), "=")
	t.Setenv(variable, db.DSN)

	var log syncbuf.Buffer
	var running sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer running.Wait()
	defer stop()
	running.Go(func() { run(ctx, strings.Fields(command)[1:], &log, &log) })

	awaitLock(t, db, &log)
}

// The replica logs its start, its term and its stop.
func TestReplicaWithoutAReaderLeadsAndStopsCleanly(t *testing.T) {
	db := pgtest.Database(t)
	t.Setenv("PLEXSPHERE_DSN", db.DSN)
	replica := rig.StartWithoutReader(t, exec.Command(rig.Commands(t)+"/plexsphere-demo", "replica", "--name=api-1"))
	awaitLock(t, db, replica.Log)
	replica.Stop()
}

// awaitLock waits until the replica api-1 holds the lock.
func awaitLock(t *testing.T, db *pgtest.DB, log *syncbuf.Buffer) {
	t.Helper()
	conn := db.Connect(t)
	pgtest.Eventually(t, time.Minute, "the replica holds the lock", func() (holds bool, _ string) {
		err := conn.QueryRow(t.Context(), `SELECT count(*) > 0 FROM pg_locks JOIN pg_stat_activity USING (pid)
			WHERE classid = 1886156915 AND objid = 1 AND application_name LIKE '%api-1'`).Scan(&holds)
		return err == nil && holds, log.String()
	})
}
