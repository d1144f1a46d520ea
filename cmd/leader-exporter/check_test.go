package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// A prepared transaction holds the lock. check names it and prints how to end it.
func TestCheckPrintsHowToEndAPreparedTransaction(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"max_prepared_transactions": "1"}})
	conn, err := pgx.Connect(t.Context(), server.DSN("postgres"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	for _, sql := range []string{
		"BEGIN", "SELECT pg_advisory_xact_lock(1886156915, 1)", "PREPARE TRANSACTION 'order 7'",
	} {
		if _, err := conn.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("LEADER_EXPORTER_DSN", server.DSN("postgres"))
	code, table, problems := command(t, "check")
	if code != exitNoLeader || !strings.Contains(table, "prepared  -    prepared transaction 'order 7'  postgres") ||
		!strings.Contains(problems, "run ROLLBACK PREPARED 'order 7' or COMMIT PREPARED 'order 7' in database postgres") {
		t.Errorf("exit code %d\n%s%s", code, table, problems)
	}
}

// check says that the server is a standby.
func TestCheckOfAStandbyIsUnknown(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Standby: true})
	t.Setenv("LEADER_EXPORTER_DSN", server.DSN("postgres"))
	code, table, problems := command(t, "check")
	if code != exitFailed || !strings.Contains(table, " unknown ") ||
		!strings.Contains(problems, "the server is a hot standby, which does not know who leads") {
		t.Errorf("exit code %d\n%s%s", code, table, problems)
	}
}

// A lock that is not that of an election has no terms. If its holder sends no statements, it does not lead.
func TestCheckDoubtsASilentHolder(t *testing.T) {
	db := pgtest.Database(t)
	holder := db.Connect(t)
	if _, err := holder.Exec(t.Context(), "SELECT pg_advisory_lock(-7)"); err != nil {
		t.Fatal(err)
	}
	config := "{check_interval: %s, targets: [{name: one, dsn: '" + db.DSN + "', locks: [{name: mail, key: -7}]}]}"
	patient, impatient := fmt.Sprintf(config, "1h"), fmt.Sprintf(config, "1ms")
	if code, table, _ := command(t, "check", "--config.file="+string(newTestFile(t, patient))); code != exitOK {
		t.Errorf("at a check interval of 1h: exit code %d\n%s", code, table)
	}
	pgtest.Eventually(t, patience, "the holder is silent", func() (bool, string) {
		code, table, problem := command(t, "check", "--config.file="+string(newTestFile(t, impatient)))
		isExplained := strings.Contains(problem, "holds the lock, but sent its last statement ")
		return code == exitNoLeader && strings.Contains(table, " silent ") && isExplained, table + problem
	})
}

// Without pg_read_all_stats, check shows the name and the user, as the metrics do. A replica still counts as one.
func TestCheckNeedsNoRightsToNameTheLeader(t *testing.T) {
	db := pgtest.Database(t)
	_, dsn := newRole(t, db, "plain")
	elector, _ := startReplica(t, db, "", "api-1")
	pgtest.Eventually(t, patience, "the replica leads", func() (bool, string) { return elector.IsLeader(), "" })
	t.Setenv("LEADER_EXPORTER_DSN", dsn)
	code, table, problem := command(t, "check")
	held := regexp.MustCompile(`held +\d+ +shop-api/api-1 +postgres +- +- +- +0 +-\n`)
	hint := regexp.MustCompile(`^leader-exporter: check: hint: .*grant pg_read_all_stats.* pg_monitor .*\n$`)
	if code != exitOK || !held.MatchString(table) || !hint.MatchString(problem) {
		t.Errorf("exit code %d\n%s%s", code, table, problem)
	}
	_, object, problem := command(t, "check", "--output=json")
	if strings.Contains(object, "unverified") || problem != "" {
		t.Errorf("as JSON:\n%s%s", object, problem)
	}
	e := startExporter(t)
	e.awaitBody(t, "/", `<section class="lock good" `)
	// The exporter has not seen the term start.
	e.awaitBody(t, "/", "api-1 leads</strong>, for at least ")
}

// A replica with an unexpected name leads. check and the status page do not say that all is well.
func TestUnexpectedReplicaIsNoPlainLeader(t *testing.T) {
	db := pgtest.Database(t)
	elector, _ := startReplica(t, db, "", "api-1")
	pgtest.Eventually(t, patience, "the replica leads", func() (bool, string) { return elector.IsLeader(), "" })
	config := "--config.file=" + string(newTestFile(t, "targets: [{name: one, dsn: '"+db.DSN+"', locks: [{name: "+
		"background-leader, key: plxs/1, expected_application_names: [billing]}]}]"))
	code, table, problem := command(t, "check", config)
	if code != exitNoLeader || !strings.Contains(table, " unexpected ") ||
		!strings.Contains(problem, "api-1 is not an expected application") {
		t.Errorf("exit code %d\n%s%s", code, table, problem)
	}
	e := startExporter(t, config)
	e.awaitBody(t, "/", `<section class="lock unsure" `)
	e.awaitBody(t, "/", "Reason: shop-api/api-1 is not an expected application")
}

// The replica only takes the lock and sends SELECT 1.
func TestReplicaWithoutATermLeads(t *testing.T) {
	db := pgtest.Database(t)
	conn := db.Connect(t)
	if _, err := conn.Exec(t.Context(),
		"SET application_name = 'api-1'; SELECT pg_try_advisory_lock(1886156915, 1); SELECT 1"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	if code, table, problem := command(t, "check"); code != exitOK {
		t.Errorf("exit code %d\n%s%s", code, table, problem)
	}
	e := startExporter(t)
	e.awaitBody(t, "/", "api-1 leads</strong>")
	e.awaitMetrics(t, []string{`leader_lock_led{.*} 1`})
}

func TestEachLockHasItsOwnCheckInterval(t *testing.T) {
	db := pgtest.Database(t)
	if _, err := db.Connect(t).Exec(t.Context(), "SELECT pg_advisory_lock(-7)"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	t.Setenv("LEADER_EXPORTER_KEY", "-7")
	for _, test := range []struct {
		interval string
		code     int
	}{{"1ms", exitNoLeader}, {"none", exitOK}, {"1h", exitOK}, {"5", exitFailed}, {"0s", exitFailed}} {
		t.Setenv("LEADER_EXPORTER_CHECK_INTERVAL", test.interval)
		file := newTestFile(t, "{check_interval: 1ms, targets: [{name: one, dsn: '"+db.DSN+
			"', locks: [{name: mail, key: -7, check_interval: "+test.interval+"}]}]}")
		for _, args := range [][]string{{"check"}, {"check", "--config.file=" + string(file)}} {
			pgtest.Eventually(t, patience, fmt.Sprint(args, test), func() (bool, string) {
				code, table, problem := command(t, args...)
				return code == test.code && strings.Contains(problem, "or none") == (code == exitFailed), table + problem
			})
		}
	}
}
