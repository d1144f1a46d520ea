package runbook_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

func TestNewConnectionTellsAWritablePrimaryFromOthers(t *testing.T) {
	t.Parallel()
	primary := pgtest.Cluster(t, pgserver.Options{})
	must(t, primary.Exec(t.Context(), "postgres", `CREATE ROLE plain LOGIN; CREATE ROLE reader LOGIN;
		ALTER ROLE reader SET default_transaction_read_only = on`))
	standby := pgtest.Standby(t, primary, pgserver.Options{})
	bin := rig.Commands(t)

	for _, c := range []struct {
		name, dsn, role string
		want, remark    string // of the query, and of check
	}{
		{"a primary", primary.DSN("postgres"), "plain", "false off", "unheld"},
		{"a read-only role", primary.DSN("postgres"), "reader", "false on", "default_transaction_read_only"},
		{"a standby server", standby.DSN("postgres"), "plain", "true on", "hot standby"},
		{"a pooler before that", startBouncer(t, standby).DSN("postgres"), "plain", "true on", "hot standby"},
	} {
		r := newReader(t, &pgtest.DB{DSN: strings.Replace(c.dsn, "postgres@", c.role+"@", 1)})

		var isStandby bool
		var readOnly string
		must(t, r.conn.QueryRow(t.Context(), r.containing(t, "transaction_read_only")[0]).Scan(&isStandby, &readOnly))
		if got := fmt.Sprint(isStandby, " ", readOnly); got != c.want {
			t.Errorf("%s answers %q, want %q", c.name, got, c.want)
		}

		if out, _ := shell(t, bin, r.containing(t, "--election")[0]); !strings.Contains(out, c.remark) {
			t.Errorf("for %s, check does not say %q:\n%s", c.name, c.remark, out)
		}
	}
}

// PostgreSQL hides most columns of another role's sessions. The server's own processes use no connection slot.
func TestQueryForTooManyConnectionsShowsOtherRolesToAPlainOne(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{})
	must(t, server.Exec(t.Context(), "postgres", "CREATE ROLE plain LOGIN; CREATE ROLE leaking LOGIN"))
	as := func(role string) *pgtest.DB {
		return &pgtest.DB{DSN: strings.Replace(server.DSN("postgres"), "postgres@", role+"@", 1)}
	}

	for range 3 {
		as("leaking").Connect(t)
	}

	r := newReader(t, as("plain"))
	r.expect(t, r.containing(t, "ORDER BY count DESC")[0], "leaking", "plain")
}

func TestConsoleOfPgBouncerLeadsFromTheHolderToItsClient(t *testing.T) {
	t.Parallel()
	bouncer := startBouncer(t, pgtest.Cluster(t, pgserver.Options{}))
	r := newReader(t, &pgtest.DB{DSN: bouncer.DSN("postgres")})

	holder := r.db.Connect(t)
	var pid string
	must(t, holder.QueryRow(t.Context(),
		"SELECT pg_backend_pid()::text FROM pg_advisory_lock(1886156915, 1)").Scan(&pid))
	r.expect(t, r.containing(t, "state_change, query")[0], pid)

	server := findRow(t, bouncer, "SERVERS", "remote_pid", pid)
	client := findRow(t, bouncer, "CLIENTS", "ptr", server["link"])
	if _, want, _ := net.SplitHostPort(holder.PgConn().Conn().LocalAddr().String()); client["port"] != want {
		t.Errorf("the client has the port %s, want %s", client["port"], want)
	}
}

func TestConsoleOfPgBouncerShowsAndEndsAPause(t *testing.T) {
	t.Parallel()
	bouncer := startBouncer(t, pgtest.Cluster(t, pgserver.Options{}))
	db := pgtest.DB{DSN: bouncer.DSN("postgres")}
	must(t, db.Connect(t).Close(t.Context()))
	must(t, bouncer.Admin(t.Context(), "PAUSE postgres"))

	answered := make(chan error, 1)
	go func() {
		conn, err := pgx.Connect(t.Context(), db.DSN)
		if err == nil {
			err = conn.Ping(t.Context())
			conn.Close(t.Context())
		}
		answered <- err
	}()

	findRow(t, bouncer, "POOLS", "cl_waiting", "1")
	paused := findRow(t, bouncer, "DATABASES", "paused", "1")
	must(t, bouncer.Admin(t.Context(), "RESUME "+paused["name"]))
	must(t, <-answered)
}

func startBouncer(t *testing.T, server *pgserver.Server) *pgbouncer.Bouncer {
	t.Helper()
	bouncer, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: server, Users: []string{"plain"}})
	must(t, err)
	t.Cleanup(func() { must(t, bouncer.Close()) })

	return bouncer
}

// findRow waits until a table of the console, which the runbook must name, has a row with this value.
func findRow(t *testing.T, bouncer *pgbouncer.Bouncer, table, column, value string) (found map[string]string) {
	t.Helper()
	if !strings.Contains(page(t, "BackgroundLeaderMissing"), "`SHOW "+table+"`") {
		t.Errorf("the runbook does not name SHOW %s", table)
	}

	pgtest.Eventually(t, patience, fmt.Sprint(table, " has ", column, " ", value), func() (bool, string) {
		rows, err := bouncer.Show(t.Context(), table)
		at := slices.IndexFunc(rows, func(row map[string]string) bool { return row[column] == value })
		if at >= 0 {
			found = rows[at]
		}

		return at >= 0, fmt.Sprint(rows, err)
	})

	return found
}
