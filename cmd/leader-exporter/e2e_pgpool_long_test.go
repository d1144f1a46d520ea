//go:build long

package main

import (
	"context"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
	"github.com/plexsphere/leader-exporter/leader"
)

// harmfulPgpoolSettings are the settings that the manual's advice has to overrule.
const harmfulPgpoolSettings = `
load_balance_mode = on
statement_level_load_balance = on
database_redirect_preference_list = '.*:standby'
user_redirect_preference_list = 'postgres:standby'
write_function_list = 'nextval,setval'
memory_cache_enabled = on
client_idle_limit = 1
reset_query_list = 'ABORT; RESET ALL'
failover_on_backend_error = on
failover_on_backend_shutdown = on
`

const pgpoolCheckInterval = 3 * time.Second

func TestLongAdviceForPgpoolKeepsTheLeaderWorking(t *testing.T) {
	t.Parallel()
	primary := pgtest.Cluster(t, pgserver.Options{})
	db := pgtest.On(t, primary) // Pgpool-II never reuses its sessions in the database postgres
	direct := db.Connect(t)
	if _, err := direct.Exec(t.Context(), "CREATE TABLE work (fence int8, at timestamptz DEFAULT now())"); err != nil {
		t.Fatal(err)
	}

	settings, parameter := pgpoolAdvice(t)
	standby := pgtest.Standby(t, primary, pgserver.Options{})
	dsn := rig.Pgpool(t, db, standby, harmfulPgpoolSettings+settings)
	others, jobs := &pgtest.DB{DSN: dsn}, &pgtest.DB{DSN: dsn + "&" + parameter}

	var isBalanced bool
	err := others.Connect(t).QueryRow(t.Context(), "SELECT pg_is_in_recovery()").Scan(&isBalanced)
	if err != nil || !isBalanced {
		t.Fatalf("the reads of other clients do not reach the standby: %v", err)
	}

	log := startGuardedWriter(t, jobs)
	await := func(fact, query string, args ...any) {
		t.Helper()
		pgtest.Eventually(t, 2*patience, fact, func() (holds bool, state string) {
			err := direct.QueryRow(t.Context(), query, args...).Scan(&holds)
			return holds, fmt.Sprintf("%v\n%s", err, log)
		})
	}

	// The server ends a session that gets no check for four intervals.
	await("one term commits for five check intervals",
		"SELECT EXISTS (SELECT FROM work GROUP BY fence HAVING max(at) - min(at) > $1)", 5*pgpoolCheckInterval)

	config := "--config.file=" + string(newTestFile(t, "targets: [{name: main, dsn: '"+dsn+"'}]"))
	if code, table, problems := command(t, "check", config); code != exitOK || !strings.Contains(table, "/api-1 ") {
		t.Errorf("check does not see the leader: exit code %d\n%s%s", code, table, problems)
	}

	// A failover would leave no primary to which a new term could write.
	var lastFence int64
	if err := direct.QueryRow(t.Context(), `SELECT (SELECT max(fence) FROM work), pg_terminate_backend(pid)
		FROM pg_locks WHERE classid = 1886156915 AND objsubid = 2`).Scan(&lastFence, nil); err != nil {
		t.Fatal(err)
	}
	await("the next term commits", "SELECT EXISTS (SELECT FROM work WHERE fence > $1)", lastFence)

	lockAs(t, jobs, "gone", "SELECT pg_advisory_lock(42)").Close(t.Context())
	await("the lock of a client that is gone is free", "SELECT pg_try_advisory_lock(42)")
}

// pgpoolAdvice returns the manual's lines for pgpool.conf, and its parameter for the connection string.
func pgpoolAdvice(t *testing.T) (settings, parameter string) {
	t.Helper()

	const heading = "\n### Pgpool-II\n"
	_, page := manual.Page(t, heading)
	_, section, _ := strings.Cut(page, heading)

	return manual.Block(t, "ini", "app_name_redirect_preference_list"),
		regexp.MustCompile(`application_name=[\w-]+`).FindString(section)
}

// startGuardedWriter runs a replica that adds rows to the table work until the test ends. It returns the replica's log.
func startGuardedWriter(t *testing.T, db *pgtest.DB) *syncbuf.Buffer {
	t.Helper()

	pool, log := db.Pool(t), new(syncbuf.Buffer)
	runner, err := background.New(background.Config{
		Pool:          pool,
		Name:          "api-1",
		CheckInterval: pgpoolCheckInterval,
		Logger:        slog.New(slog.NewTextHandler(log, nil)),
		Registerer:    prometheus.NewRegistry(),
	})
	if err != nil {
		t.Fatal(err)
	}

	runner.Every("work", 500*time.Millisecond, func(ctx context.Context) error {
		fence, _ := leader.FenceFrom(ctx)
		return leader.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, "INSERT INTO work VALUES ($1)", int64(fence))
			return err
		})
	})

	ended := make(chan error, 1)
	go func() { ended <- runner.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})

	return log
}
