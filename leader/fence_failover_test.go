package leader_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// The fence rises when a standby server that missed the last terms is promoted, and when the application moves to
// a new cluster with a restored dump.
func TestPostgresFenceRisesOnAnotherServer(t *testing.T) {
	t.Parallel()
	primary := pgtest.Cluster(t, pgserver.Options{})
	standby := pgtest.Standby(t, primary, pgserver.Options{})
	last := uint64(0)
	lead := func(server *pgserver.Server) {
		t.Helper()
		r := newReplica(t, (&pgtest.DB{DSN: server.DSN("postgres")}).Pool(t), shortInterval).run(t) // knows no earlier term
		awaitLeader(t, r)
		fence, _ := r.Fence()
		r.stopped()
		if fence <= last {
			t.Errorf("fence %d after %d", fence, last)
		}
		last = fence
	}
	lead(primary)
	for _, statement := range []string{"ALTER SYSTEM SET primary_conninfo = ''", "SELECT pg_reload_conf()"} {
		if err := standby.Exec(t.Context(), "postgres", statement); err != nil {
			t.Fatal(err)
		}
	}
	admin := (&pgtest.DB{DSN: primary.DSN("postgres")}).Connect(t)
	pgtest.Eventually(t, maxWait, "the standby is cut off", func() (bool, string) {
		var streams int
		err := admin.QueryRow(t.Context(), "SELECT count(*) FROM pg_stat_replication").Scan(&streams)
		return err == nil && streams == 0, fmt.Sprint(streams, err)
	})
	for range 3 {
		lead(primary)
	}
	if err := primary.Stop(pgserver.Immediate); err != nil {
		t.Fatal(err)
	}
	if err := standby.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	lead(standby)
	lead(pgtest.Cluster(t, pgserver.Options{})) // a dump has nothing of an election
}

// A consumer of logical replication sees nothing of an election but empty transactions.
func TestPostgresLogicalDecodingShowsNothingOfAnElection(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"wal_level": "logical"}})
	db := &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
	admin := db.Connect(t)
	for _, statement := range []string{
		"CREATE TABLE work (id int)",
		"SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')",
	} {
		if _, err := admin.Exec(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	first := newReplica(t, db.Pool(t), shortInterval, wakeOnRelease).run(t)
	awaitLeader(t, first)
	second := newReplica(t, db.Pool(t), shortInterval, wakeOnRelease).run(t)
	awaitListener(t, admin)
	first.stopped()
	term := termOf(t, second)
	tx := openGuarded(t, term, second.pool) // its row comes last, and shows that the consumer has seen all before it
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.Exec(t.Context(), "SELECT pg_switch_wal()"); err != nil { // flushes
		t.Fatal(err)
	}
	rows, err := admin.Query(t.Context(),
		"SELECT data FROM pg_logical_slot_get_changes('consumer', NULL, NULL, 'skip-empty-xacts', 'on')")
	if err != nil {
		t.Fatal(err)
	}
	changes, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		t.Fatal(err)
	}
	if len(changes) != 3 || !strings.Contains(changes[1], "work") {
		t.Errorf("the consumer sees %q, want only a begin, the row of the table and a commit", changes)
	}
}
