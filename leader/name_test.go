package leader_test

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// leadAs runs a replica until the end of the test and waits until it leads.
func leadAs(t *testing.T, db *pgtest.DB, application, name string) *replica {
	t.Helper()
	pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.RuntimeParams["application_name"] = application })
	r := newReplica(t, pool, shortInterval, func(c *leader.Config) { c.Name = name }).run(t)
	awaitLeader(t, r)
	return r
}

// holderName returns the application_name of the session that has the lock.
func holderName(t *testing.T, db *pgtest.DB) (name string) {
	t.Helper()
	admin := db.Connect(t)
	const sql = "SELECT application_name FROM pg_stat_activity WHERE pid = $1"
	if err := admin.QueryRow(t.Context(), sql, int32(awaitHolder(t, admin))).Scan(&name); err != nil {
		t.Fatal(err)
	}
	return name
}

// R30: The application_name of the lock session ends with the name of the replica.
func TestPostgresLockSessionHasTheNameOfTheReplica(t *testing.T) {
	t.Parallel()
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat("x", 50) + "-7d9f-x2x"
	for _, c := range []struct{ application, name, want string }{
		{"shop-api", "api-7d9f-x2x", "shop-api/api-7d9f-x2x"},
		{"shop-api", "", "shop-api/" + host},
		{"", "api-7d9f-x2x", "api-7d9f-x2x"},
		{"api-7d9f-x2x", "api-7d9f-x2x", "api-7d9f-x2x"},
		{"shop/api-7d9f-x2x", "api-7d9f-x2x", "shop/api-7d9f-x2x"},
		{"shop-api", long, "sho/" + long},
		{"shop-api", "x" + long + long, "s/" + (long + long)[len(long+long)-61:]},
		{"shop 'n' \\api", `it's \ a näme`, `shop 'n' \api/it?s ? a n?me`},
	} {
		t.Run(c.application+"+"+c.name, func(t *testing.T) {
			t.Parallel()
			db := pgtest.Database(t)
			leadAs(t, db, c.application, c.name)
			if got := holderName(t, db); got != c.want {
				t.Errorf("application_name %q, want %q", got, c.want)
			}
		})
	}
}

// R30: Behind a pooler in session mode, the next client on the backend does not inherit the name.
func TestPostgresPoolerRemovesTheNameOfTheReplica(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	bouncer, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: db.Server, PoolSize: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := bouncer.Close(); err != nil {
			t.Error(err)
		}
	})
	pooled := &pgtest.DB{DSN: bouncer.DSN(db.Name), Server: db.Server}
	r := leadAs(t, pooled, "shop-api", "api-1")
	if got := holderName(t, db); got != "shop-api/api-1" {
		t.Errorf("application_name %q, want the name of the replica", got)
	}
	backend := awaitHolder(t, db.Connect(t))
	r.stop()
	<-r.returned

	var pid uint32
	var name string
	const sql = "SELECT pg_backend_pid(), application_name FROM pg_stat_activity WHERE pid = pg_backend_pid()"
	if err := pooled.Connect(t).QueryRow(t.Context(), sql).Scan(&pid, &name); err != nil {
		t.Fatal(err)
	}
	if pid != backend || name != "" {
		t.Errorf("backend %d has the application_name %q; want backend %d without one", pid, name, backend)
	}
}

// The scripted server must take the name in the lock statement for text, as PostgreSQL does.
func TestScriptedServerAcceptsAnyNameOfAReplica(t *testing.T) {
	for _, name := range []string{"a; b", "it's; -- $key", "; SELECT pg_advisory_unlock(1); ", "greatest(a, 1)"} {
		inBubble(t, func(t *testing.T, server *leadertest.Server) {
			a := newReplica(t, server.Client("a").Pool(t), interval, func(c *leader.Config) { c.Name = name }).run(t)
			synctest.Wait()
			a.requireLeader(t)
		})
	}
}
