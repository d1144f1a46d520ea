package schedule_test

import (
	"context"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/schedule"
)

// The job is due in the backup, and relies on a foreign key to delete the items of its carts.
func TestRestoreOfTheManualKeepsAForeignKey(t *testing.T) {
	t.Parallel()
	manual.Page(t, "Stop the replicas and the exporter before `pg_restore`")

	db, spec := database(t), farDaily()
	execute(t, db, `CREATE TABLE carts (id int PRIMARY KEY, expired bool);
		CREATE TABLE items (cart int REFERENCES carts ON DELETE CASCADE);
		INSERT INTO carts VALUES (1, true), (2, false);
		INSERT INTO items VALUES (1), (2)`)
	addDue(t, db, spec, "purge")
	execute(t, db, schedule.AttemptsSQL)
	dump := filepath.Join(t.TempDir(), "dump")
	runClient(t, "pg_dump", db.DSN, "--format=custom", "--file", dump)

	purgeAndStop := func() {
		t.Helper()
		r := newReplica(t, db.Pool(t), "", spec)
		r.start(t, r.job(t, "purge", func(ctx context.Context, tx pgx.Tx, _ time.Time) error {
			_, err := tx.Exec(ctx, "DELETE FROM carts WHERE expired")
			return err
		}))
		await(t, db, "SELECT array_agg(cart) = '{2}' FROM items")
		r.stop()
		r.Pool.Close()
	}
	const isRestored = `SELECT array_agg(cart ORDER BY cart) = '{1,2}'
		AND EXISTS (SELECT FROM pg_constraint WHERE conrelid = 'items'::regclass AND contype = 'f') FROM items`
	purgeAndStop()

	runClient(t, "pg_restore", db.DSN, "--clean", dump)
	await(t, db, isRestored)
	purgeAndStop()

	runClient(t, "pg_restore", db.Server.DSN("postgres"), "--clean", "--create", dump)
	await(t, db, isRestored)
	purgeAndStop()
}

func TestMoveOfTheManualKeepsPausesAndDueTimes(t *testing.T) {
	t.Parallel()
	for name, after := range map[string]struct{ schema, searchPath string }{
		"Config.Schema": {"private", "public"},
		"search_path":   {"", "private, public"},
	} {
		t.Run(name, func(t *testing.T) {
			db := database(t)
			role := db.Name
			execute(t, db, "CREATE USER "+role+"; GRANT CREATE ON SCHEMA public TO "+role+"; GRANT INSERT ON runs TO "+role)
			start := func(schema, searchPath string, purge func(context.Context, time.Time) error) *replica {
				r := newReplica(t, db.Pool(t, func(c *pgxpool.Config) {
					c.ConnConfig.User = role
					c.ConnConfig.RuntimeParams["search_path"] = searchPath
				}), "", "@every 50ms")
				r.Schema = schema
				return r.start(t, r.job(t, "invoices", insertRun), r.job(t, "purge", purge))
			}

			old := start("", "public", func(context.Context, time.Time) error { return nil })
			await(t, db, "SELECT count(last_due) = 2 FROM plexsphere_schedule")
			old.stop()
			if _, err := schedule.Pause(t.Context(), old.Pool, schedule.Ref{Name: "purge"}, time.Hour); err != nil {
				t.Fatal(err)
			}

			execute(t, db, "CREATE SCHEMA private; CREATE TABLE old_runs AS TABLE runs")
			execute(t, db, moveOfTheManual(t, "private", role))
			r := start(after.schema, after.searchPath, func(context.Context, time.Time) error {
				t.Error("the paused job runs")
				return nil
			})

			r.awaitLog(t, "background job is paused")
			await(t, db, "SELECT count(*) > (SELECT count(*) FROM old_runs) FROM runs")
			await(t, db, `SELECT count(*) = count(DISTINCT due)
				AND min(due) + (count(*) + min(missed)) * interval '50ms' = min(next_due)
				FROM runs, private.plexsphere_schedule WHERE name = 'invoices'`)
		})
	}
}

// moveOfTheManual returns the SQL for the tables, the statement and the privilege that the manual names.
func moveOfTheManual(t *testing.T, schema, role string) string {
	t.Helper()
	_, page := manual.Page(t, "or its `search_path`, stop all replicas first")
	advice := regexp.MustCompile("(?s)`(ALTER TABLE … [A-Z ]+)`.*?grant\\s`(\\w+)`").FindStringSubmatch(page)
	if advice == nil {
		t.Fatal("the manual does not say how to move the tables, and what to grant")
	}

	statements := []string{"GRANT " + advice[2] + " ON SCHEMA " + schema + " TO " + role}
	for _, table := range regexp.MustCompile("(?m)^\\| `(plexsphere_\\w+)`").FindAllStringSubmatch(page, -1) {
		statements = append(statements, strings.Replace(advice[1], "…", table[1], 1)+" "+schema)
	}
	return strings.Join(statements, ";")
}
