package schedule_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/schedule"
)

func TestOperatorSelectsTheJobByElectionAndSchema(t *testing.T) {
	s := newStoredJobs(t, true)
	pool := s.Pool(t)
	s.exec(`INSERT INTO plexsphere_schedule VALUES ('1886156915/-1936341012', 'invoices', '@daily', 'UTC', now());
		CREATE SCHEMA "100% 'jobs'"; SET search_path = "100% 'jobs'";` + schedule.TableSQL + `;
		INSERT INTO plexsphere_schedule VALUES ('7', 'invoices', '@daily', 'UTC', now())`)
	s.do(pool, "pause", "several elections have a job of that name: 1886156915/")
	for _, s.ref = range []schedule.Ref{{}, {Name: "invoice"}, {Name: "invoices", Election: "mail"}} {
		if err := s.do(pool, "remove", "no such job"); !errors.Is(err, schedule.ErrNoJob) {
			t.Errorf("%v is not ErrNoJob", err)
		}
	}
	s.ref = schedule.Ref{Name: "invoices", Election: "billing"}
	s.do(pool, "pause", "")
	s.ref.Election = "plxs/1"
	s.do(pool, "remove", "")
	s.want(`SELECT array_agg(election) = '{1886156915/-1936341012}' FROM plexsphere_schedule_attempts`)
	s.ref = schedule.Ref{Name: "invoices", Schema: "missing"}
	s.do(pool, "remove", "there is no table")
	s.ref.Schema = "100% 'jobs'"
	s.do(pool, "remove", "")
	s.want(`SELECT count(*) = 2 FROM plexsphere_schedule`)
}

func TestOperatorIsToldTheGrantThatHelps(t *testing.T) {
	s := newStoredJobs(t, true)
	role := s.Name + "_operator"
	s.exec("CREATE ROLE " + role + " LOGIN; REVOKE ALL ON SCHEMA public FROM PUBLIC")
	t.Cleanup(func() { _ = s.Server.Exec(context.Background(), s.Name, "DROP OWNED BY "+role+"; DROP ROLE "+role) })
	pool := s.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = role })
	s.do(pool, "skip", "set Ref.Schema")
	s.ref.Schema = "public"
	for _, verb := range []string{"skip", "remove"} {
		_, grant, _ := strings.Cut(s.do(pool, verb, "SQLSTATE 42501").Error(), ", or run ")
		s.exec(grant)
		s.do(pool, verb, "")
	}
}

func TestOperatorTellsALockedTableFromARunningJob(t *testing.T) {
	s := newStoredJobs(t, true)
	s.hold("BEGIN; LOCK plexsphere_schedule IN EXCLUSIVE MODE")
	s.do(s.Pool(t), "run", "has locked the table")
}

func TestOperatorUsesNoFunctionOfOthersAndLeavesNoSetting(t *testing.T) {
	for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeCacheStatement, pgx.QueryExecModeSimpleProtocol} {
		s := newStoredJobs(t, true)
		s.exec(`CREATE FUNCTION clock_timestamp() RETURNS timestamptz LANGUAGE plpgsql AS $$BEGIN RAISE 'trap'; END$$;
			CREATE FUNCTION same(oid, oid) RETURNS bool LANGUAGE plpgsql AS $$BEGIN RAISE 'trap'; END$$;
			CREATE OPERATOR = (FUNCTION = same, LEFTARG = oid, RIGHTARG = oid)`)
		pool := s.Pool(t, maxConns(1), func(c *pgxpool.Config) {
			c.ConnConfig.RuntimeParams["search_path"], c.ConnConfig.DefaultQueryExecMode = "public,pg_catalog", mode
		})
		for _, verb := range []string{"run", "pause", "resume", "skip", "remove"} {
			s.do(pool, verb, "")
		}
		var path string
		if err := pool.QueryRow(t.Context(), "SHOW search_path").Scan(&path); err != nil || path != "public,pg_catalog" {
			t.Errorf("search_path %q, %v", path, err)
		}
	}
}
