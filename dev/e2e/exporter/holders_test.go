package exporter_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// startReplica runs an elector with this name until stop is called, or until the test ends.
func startReplica(t *testing.T, db *pgtest.DB, name string) (elector *leader.Elector, stop func()) {
	t.Helper()
	elector, err := leader.New(leader.Config{
		Pool: db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.RuntimeParams["application_name"] = "shop-api" }),
		Name: name, WakeOnRelease: true, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { elector.Run(ctx) })
	t.Cleanup(running.Wait)
	return elector, func() { cancel(); running.Wait() }
}

// hold takes the leader's lock in the database until the test ends.
func hold(t *testing.T, dsn string) *pgx.Conn {
	t.Helper()
	conn := (&pgtest.DB{DSN: dsn}).Connect(t)
	if _, err := conn.Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
	return conn
}

func startWithoutLeader(t *testing.T) *exporter {
	t.Helper()
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	return startExporter(t)
}

// startWithEachState watches four targets: one has a leader, two had a holder, three fails, and four has not answered.
func startWithEachState(t *testing.T) *exporter {
	t.Helper()
	one, two := pgtest.Database(t), pgtest.Database(t)
	storeJobs(t, one)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { silent.Close() })
	e := startExporter(t, "--poll.timeout=1m", "--config.file="+newFile(t, fmt.Sprintf(`targets: [
		{name: one, dsn: %q, labels: {deployment: one}}, {name: two, dsn: %q}, {name: three, dsn: %q},
		{name: four, dsn: "postgres://%s"}]`, one.DSN, two.DSN, one.Server.DSN("missing"), silent.Addr())))
	e.awaitBody(t, "/api/v1/locks?target=three", "SQLSTATE 3D000") // invalid_catalog_name
	startReplica(t, one, "api-1")
	e.awaitBody(t, "/api/v1/locks?target=one", "api-1")
	e.awaitBody(t, "/api/v1/jobs?target=one", "send-invoices")
	psql := hold(t, two.DSN+"&application_name=psql")
	e.awaitBody(t, "/api/v1/terms?target=two", "psql")
	psql.Close(t.Context())
	e.awaitBody(t, "/api/v1/terms?target=two", `"end"`)
	return e
}
