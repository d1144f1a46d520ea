package schedule_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/schedule"
)

// S7: Each missing right is named, and the job runs when it is granted, and not before.
func TestMissingRightsAreNamed(t *testing.T) {
	t.Parallel()
	db := database(t)
	execute(t, db, "REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE USER "+db.Name)
	var calls atomic.Int64
	r := newReplica(t, db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = db.Name }), "", "@every 50ms").
		run(t, func(context.Context, time.Time) error { calls.Add(1); return nil })
	r.awaitLog(t, "run schedule.TableSQL")
	execute(t, db, schedule.TableSQL+"; GRANT SELECT, INSERT ON plexsphere_schedule TO "+db.Name)
	grant := `GRANT SELECT, INSERT, UPDATE ON public.plexsphere_schedule TO ` + db.Name
	r.awaitLog(t, "the role needs "+grant)
	if calls.Load() != 0 {
		t.Error("the job ran although it cannot record that")
	}
	execute(t, db, grant)
	await(t, db, "SELECT last_due IS NOT NULL FROM plexsphere_schedule")
}

// S7: If a job cannot create its table, the repair in its error puts the tables into the job's schema. The job then
// runs without a restart.
func TestRepairLeadsToTheJobsSchema(t *testing.T) {
	t.Parallel()
	const create = `CREATE SCHEMA "Jobs"; GRANT USAGE, CREATE ON SCHEMA "Jobs" TO ROLE`
	const migrate = `SET search_path = "Jobs"; ` + schedule.TableSQL + "; " + schedule.AttemptsSQL + `;
		GRANT USAGE ON SCHEMA "Jobs" TO ROLE; GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA "Jobs" TO ROLE`

	for name, test := range map[string]struct{ schema, setup, advice, repair string }{
		"missing schema": {
			schema: "Jobs",
			advice: `: create the schema "Jobs", and grant ROLE USAGE and CREATE on it`, repair: create,
		},
		"missing schema of the search_path": {
			setup:  `ALTER USER ROLE SET search_path = "Jobs"`,
			advice: "if the schema of the search_path is missing, create it, and grant ROLE USAGE and CREATE", repair: create,
		},
		"schema without CREATE": {
			schema: "Jobs", setup: `CREATE SCHEMA "Jobs"; GRANT USAGE ON SCHEMA "Jobs" TO ROLE`,
			advice: `as a role that may, with the search_path "Jobs", and grant`, repair: migrate,
		},
		"schema of the search_path without USAGE": {
			setup:  `CREATE SCHEMA "Jobs"; ALTER USER ROLE SET search_path = "Jobs"`,
			advice: "otherwise run schedule.TableSQL", repair: migrate,
		},
		"schema of the search_path without CREATE": {
			setup:  `CREATE SCHEMA "Jobs"; GRANT USAGE ON SCHEMA "Jobs" TO ROLE; ALTER USER ROLE SET search_path = "Jobs"`,
			advice: "as a role that may, with the search_path of ROLE, and grant", repair: migrate,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := database(t)
			withRole := strings.NewReplacer("ROLE", db.Name).Replace
			execute(t, db, withRole("CREATE USER ROLE; "+test.setup))
			r := newReplica(t, db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = db.Name }), "", "@every 50ms")
			r.Schema = test.schema
			r.run(t, func(context.Context, time.Time) error { return nil }).awaitLog(t, withRole(test.advice))

			execute(t, db, withRole(test.repair))
			await(t, db, `SELECT last_due IS NOT NULL FROM "Jobs".plexsphere_schedule`)
		})
	}
}

// S7: One error names all rights that are missing. Under row security it names that, and no right that the role has.
func TestOneHintNamesAllMissingRights(t *testing.T) {
	t.Parallel()
	db := database(t)
	execute(t, db, "CREATE SCHEMA jobs; SET LOCAL search_path = jobs; "+schedule.TableSQL+"; "+schedule.AttemptsSQL+
		"; CREATE USER "+db.Name)
	r := newReplica(t, db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = db.Name }), "", "@every 50ms")
	r.Schema = "jobs"
	r.run(t, func(context.Context, time.Time) error { return nil }).awaitLog(t, "the role needs ")
	_, grants, _ := strings.Cut(r.logs.With("the role needs ")[0], "the role needs ")
	execute(t, db, grants)
	await(t, db, "SELECT count(ended) = 1 FROM jobs.plexsphere_schedule_attempts")
	execute(t, db, "ALTER TABLE jobs.plexsphere_schedule ENABLE ROW LEVEL SECURITY")
	r.awaitLog(t, "jobs.plexsphere_schedule has row security")
	if line := r.logs.With("has row security")[0]; strings.Contains(line, "GRANT") {
		t.Error(line)
	}
}
