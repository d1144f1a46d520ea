package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/exporter/locklist"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// ownDatabase returns a database on a server of its own, because locks would also list those of other tests.
func ownDatabase(t *testing.T, settings map[string]string) *pgtest.DB {
	t.Helper()
	server := pgtest.Cluster(t, pgserver.Options{Settings: settings})
	return &pgtest.DB{Name: "postgres", DSN: server.DSN("postgres"), Server: server}
}

// lockAs runs the statement in a session with that application_name, which lasts until the test ends.
func lockAs(t *testing.T, db *pgtest.DB, application, sql string) *pgx.Conn {
	t.Helper()
	conn := db.Connect(t)
	if _, err := conn.Exec(t.Context(), "SET application_name = '"+application+"'; "+sql); err != nil {
		t.Fatal(err)
	}
	return conn
}

// waitFor makes a session wait for a lock until the test ends.
func waitFor(t *testing.T, db *pgtest.DB, arguments string) {
	t.Helper()
	waiter, observer := db.Connect(t), db.Connect(t)
	waiter.PgConn().Exec(t.Context(), "SELECT pg_advisory_lock("+arguments+")") // does not wait for the result
	pgtest.Eventually(t, patience, "the session waits", func() (waits bool, state string) {
		err := observer.QueryRow(t.Context(), "SELECT pg_blocking_pids($1) <> '{}'", waiter.PgConn().PID()).Scan(&waits)
		return waits, fmt.Sprint(err)
	})
}

// listed runs locks with JSON. It returns the servers, and a line for each lock.
func listed(t *testing.T, wantCode int, args ...string) (servers []locklist.Server, lines []string) {
	t.Helper()
	code, out, problems := command(t, append(args, "locks", "--output=json")...)
	if code != wantCode {
		t.Fatalf("exit code %d, want %d\n%s%s", code, wantCode, out, problems)
	}
	for decoder := json.NewDecoder(strings.NewReader(out)); decoder.More(); {
		var server locklist.Server
		if err := decoder.Decode(&server); err != nil {
			t.Fatal(err)
		}
		servers = append(servers, server)
		for _, l := range server.Locks {
			lines = append(lines, fmt.Sprintf("%s %s %s %s %s watched=%v %s waiters=%d",
				l.Target, l.Datname, l.Key, l.Mode, l.Kind, l.Watched, l.Holder.Name(), l.Waiters))
		}
	}
	return servers, lines
}

func requireLines(t *testing.T, got []string, want ...string) {
	t.Helper()
	if diff := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got))); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

var (
	printedVariables = regexp.MustCompile(`(?m)^  export LEADER_EXPORTER_KEY=(\S+) LEADER_EXPORTER_CHECK_INTERVAL=(\S+)$`)
	printedLine      = regexp.MustCompile(`(?m)^  locks: .*$`)
)

func TestEachPrintedSettingLeadsToTheHolder(t *testing.T) {
	db := ownDatabase(t, nil)
	keys := []string{
		"0", "42", "0, 42", "-1768572819", "280642407, -2017152350", "-123, 1", "-2147483648, 2147483647",
		fmt.Sprint(math.MaxInt64), fmt.Sprint(math.MinInt64),
	}
	var want, byVariables, byFile []string
	for i, key := range keys {
		want = append(want, fmt.Sprint("holder-", i))
		lockAs(t, db, want[i], "SELECT pg_advisory_lock("+key+")")
	}
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	_, table, problems := command(t, "check")
	if !strings.Contains(table, " unheld ") || !strings.Contains(problems, `"leader-exporter locks"`) {
		t.Errorf("check does not name the command:\n%s%s", table, problems)
	}
	if _, _, problems := command(t, "check", "--output=json"); problems != "" {
		t.Errorf("check as JSON: %s", problems)
	}
	leader := func(args ...string) string {
		code, out, problems := command(t, append(args, "check", "--output=json")...)
		var lock status.Lock
		if err := json.Unmarshal([]byte(out), &lock); err != nil || code != exitOK || lock.Lock != "background-leader" {
			t.Fatalf("exit code %d, %v\n%s%s", code, err, out, problems)
		}
		return lock.Holder.Name()
	}
	code, table, problems := command(t, "locks")
	if code != exitOK || problems != "" {
		t.Fatalf("exit code %d\n%s%s", code, table, problems)
	}
	for _, line := range printedLine.FindAllString(table, -1) {
		// At this check interval, an idle holder is silent, unless the line allows that.
		file := "check_interval: 1ms\ntargets:\n- name: a\n  dsn: " + db.Server.DSN("template1") + "\n" + line
		byFile = append(byFile, leader("--config.file="+string(newTestFile(t, file))))
	}
	for _, match := range printedVariables.FindAllStringSubmatch(table, -1) {
		if match[2] != "none" {
			t.Errorf("an idle holder would page with %s", match[0])
		}
		t.Setenv("LEADER_EXPORTER_KEY", match[1])
		t.Setenv("LEADER_EXPORTER_CHECK_INTERVAL", match[2])
		byVariables = append(byVariables, leader())
	}
	requireLines(t, byFile, want...)
	requireLines(t, byVariables, want...)
	if _, _, problems := command(t, "check"); problems != "" {
		t.Errorf("check of a held lock: %s", problems)
	}
}

func TestLocksListsEachHolderInAllDatabases(t *testing.T) {
	db := ownDatabase(t, map[string]string{"max_prepared_transactions": "1"})
	other := pgtest.On(t, db.Server)
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	t.Setenv("LEADER_EXPORTER_KEY", "42")
	none := regexp.MustCompile(`no advisory lock is held.* If it is working now, it holds no lock on this server\n$`)
	if code, _, problems := command(t, "locks"); code != exitOK || !none.MatchString(problems) {
		t.Errorf("without locks: exit code %d\n%s", code, problems)
	}
	lockAs(t, db, "here", "SELECT pg_advisory_lock(42)")
	lockAs(t, other, "there", "SELECT pg_advisory_lock(42)")
	lockAs(t, db, "reader-1", "SELECT pg_advisory_lock_shared(7)")
	lockAs(t, db, "reader-2", "BEGIN; SELECT pg_advisory_xact_lock_shared(7)")
	lockAs(t, db, "transaction", "BEGIN; SELECT pg_advisory_xact_lock(8)")
	lockAs(t, db, "", "BEGIN; SELECT pg_advisory_xact_lock(9); PREPARE TRANSACTION 'order 7'")
	waitFor(t, other, "42")
	waitFor(t, other, "42")
	waitFor(t, db, "7")
	_, lines := listed(t, exitOK)
	requireLines(t, lines,
		"default postgres 42 exclusive other watched=true here waiters=0",
		"default "+other.Name+" 42 exclusive other watched=false there waiters=2",
		"default postgres 7 shared other watched=false reader-1 waiters=1",
		"default postgres 7 shared other watched=false reader-2 waiters=1",
		"default postgres 8 exclusive other watched=false transaction waiters=0",
		"default postgres 9 exclusive other watched=false prepared transaction 'order 7' waiters=0",
	)
	_, table, problems := command(t, "locks")
	if problems != "" {
		t.Errorf("with locks:\n%s", problems)
	}
	_, checked, _ := command(t, "check")
	holder := regexp.MustCompile(`\d+ +here +postgres +127.0.0.1 +\S+Z `)
	if a, b := strings.Fields(holder.FindString(table)), strings.Fields(holder.FindString(checked)); len(a) == 0 ||
		!slices.Equal(a, b) || !regexp.MustCompile(`postgres +42 +exclusive +other +yes `).MatchString(table) {
		t.Errorf("want the same holder, of a watched lock:\n%s%s", table, checked)
	}
	requireLines(t, regexp.MustCompile(`(?m)^For .*`).FindAllString(table, -1),
		"For 8 in database postgres:", "For 9 in database postgres:")
	if !strings.Contains(table, "The key 42 is watched, but not in database "+other.Name+".\n") {
		t.Errorf("want the database to add:\n%s", table)
	}
	if !regexp.MustCompile(`(?s)none, a hung leader.*CHECK_INTERVAL=none`).MatchString(table) {
		t.Errorf("want a warning above the lines that people paste:\n%s", table)
	}
	t.Setenv("LEADER_EXPORTER_KEY", "8")
	inBoth := " (the variables watch only the database of the connection string):\n" +
		"  export LEADER_EXPORTER_KEY=42 LEADER_EXPORTER_CHECK_INTERVAL=none\n" +
		`  locks: [{key: "42", check_interval: none, databases: ["postgres", "` + other.Name + `"]}]`
	if _, table, _ = command(t, "locks"); !strings.Contains(table, inBoth) {
		t.Errorf("want one line for the key in both databases:\n%s", table)
	}
	t.Setenv("LEADER_EXPORTER_DSN", other.DSN)
	const elsewhere = "For 9 in database postgres (for the variables, also name that database in the connection string):"
	if _, table, _ = command(t, "locks"); !strings.Contains(table, elsewhere) {
		t.Errorf("want the condition for another database:\n%s", table)
	}
}

// A line to paste would replace the interval and the election of eu, and watch the database of us a second time.
func TestLocksNamesOnlyTheDatabaseToAddForAWatchedKey(t *testing.T) {
	eu := ownDatabase(t, nil)
	us, asia := pgtest.On(t, eu.Server), pgtest.On(t, eu.Server)
	for _, db := range []*pgtest.DB{eu, us, asia} {
		lockAs(t, db, "api", "SELECT pg_advisory_lock(42)")
	}
	locks := func(more string) string {
		_, out, _ := command(t, "locks", "--config.file="+string(newTestFile(t, fmt.Sprintf(`targets:
  - {name: eu, dsn: '%s', locks: [{key: 42, election: mail, check_interval: 10s%s}]}
  - {name: us, dsn: '%s', locks: [{key: 42}]}`, eu.DSN, more, us.DSN))))
		return out
	}
	if out := locks(""); printedLine.MatchString(out) || printedVariables.MatchString(out) ||
		!strings.Contains(out, "The key 42 is watched, but not in database "+asia.Name+".\n") {
		t.Errorf("want only the database to add:\n%s", out)
	}
	if out := locks(", databases: [postgres, " + asia.Name + "]"); strings.Count(out, " yes ") != 3 ||
		strings.Contains(out, "\n\n") {
		t.Errorf("after following the advice:\n%s", out)
	}
}

func TestAuxiliaryLocksOfTheLibraryAreNoElections(t *testing.T) {
	db := ownDatabase(t, nil)
	billing, _ := lockkey.Named("billing")
	elector, _ := startReplica(t, db, "billing", "api-1")
	pgtest.Eventually(t, patience, "the replica leads", func() (bool, string) { return elector.IsLeader(), "" })
	fence, _ := elector.Fence()
	own, barrier := lockkey.Bigint(42), lockkey.BackgroundLeader().Barrier()
	lockAs(t, db, "own-key", fmt.Sprintf("SELECT pg_advisory_lock(42), pg_advisory_lock(%v)", own.Term(3)))
	lockAs(t, db, "late", fmt.Sprintf("BEGIN; SELECT pg_advisory_xact_lock_shared(%v)", barrier))
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	t.Setenv("LEADER_EXPORTER_ELECTION", "reports")
	_, lines := listed(t, exitOK)
	requireLines(t, lines,
		fmt.Sprintf("default postgres %v exclusive library watched=false shop-api/api-1 waiters=0", billing),
		fmt.Sprintf("default postgres %v exclusive auxiliary watched=false shop-api/api-1 waiters=0", billing.Term(fence)),
		"default postgres 42 exclusive library watched=false own-key waiters=0",
		fmt.Sprintf("default postgres %v exclusive auxiliary watched=false own-key waiters=0", own.Term(3)),
		fmt.Sprintf("default postgres %v shared auxiliary watched=false late waiters=0", barrier),
	)
	_, table, _ := command(t, "locks")
	if strings.Contains(table, "none") || !strings.Contains(table, "set LEADER_EXPORTER_ELECTION") {
		t.Errorf("want only the advice for the library:\n%s", table)
	}
}

// The first target has a plain role, and the second leads to the same server.
func TestLocksReadsEachServerOnce(t *testing.T) {
	db := ownDatabase(t, pgtest.LogStatements())
	other := pgtest.On(t, db.Server)
	standby := &pgtest.DB{DSN: pgtest.Standby(t, db.Server, pgserver.Options{}).DSN("postgres")}
	_, plain := newRole(t, db, "plain")
	lockAs(t, db, "one", "SELECT pg_advisory_lock(1), pg_advisory_lock(2), pg_advisory_lock(3)")
	lockAs(t, other, "two", "SELECT pg_advisory_lock(1), pg_advisory_lock(2), pg_advisory_lock(3)")
	lockAs(t, standby, "lost", "SELECT pg_advisory_lock(4)")
	config := "--config.file=" + string(newTestFile(t, fmt.Sprintf(`targets:
  - {name: a, dsn: '%s', locks: [{key: 1, databases: ["*"]}]}
  - {name: down, dsn: 'postgres://postgres@%s/postgres?sslmode=disable'}
  - {name: b, dsn: '%s', locks: [{name: mail, key: 2, databases: [postgres]}]}
  - {name: standby, dsn: '%s'}`, plain, freeAddress(t), other.DSN, standby.DSN)))
	servers, lines := listed(t, exitFailed, config)
	requireLines(t, lines,
		"a postgres 1 exclusive other watched=true one waiters=0",
		"b postgres 2 exclusive other watched=true one waiters=0",
		"a postgres 3 exclusive other watched=false one waiters=0",
		"a "+other.Name+" 1 exclusive other watched=true two waiters=0",
		"b "+other.Name+" 2 exclusive other watched=false two waiters=0",
		"b "+other.Name+" 3 exclusive other watched=false two waiters=0",
		"standby postgres 4 exclusive other watched=false lost waiters=0",
	)
	if len(servers) != 3 || !slices.Equal(servers[0].Targets, []string{"a", "b"}) || servers[0].Hidden != nil ||
		servers[1].Error == "" || servers[1].Locks != nil || !servers[2].InRecovery {
		t.Errorf("servers: %+v", servers)
	}
	statements := pgtest.Statements(db.Server, "leader-exporter")
	if n := strings.Count(strings.Join(statements, ""), "pg_locks"); n != 1 {
		t.Errorf("%d readings of pg_locks, want 1", n)
	}
	for _, sql := range statements {
		if !isSafe(sql) || !strings.Contains(sql, "READ ONLY") || !strings.Contains(sql, "statement_timeout") {
			t.Errorf("not safe: %s", sql)
		}
	}
	_, table, problems := command(t, "locks", config)
	refused := regexp.QuoteMeta(syscall.ECONNREFUSED.Error())
	reasons := regexp.MustCompile(`target down: .*` + refused + `.*\n.*target standby: the server is a hot standby`)
	if !reasons.MatchString(problems) || strings.Contains(table, "KEY=4") {
		t.Errorf("want both reasons, and no settings for the standby:\n%s%s", table, problems)
	}
}

// Many targets lead to one server, and another server does not answer.
func TestLocksKeepsOneConnectionToEachServer(t *testing.T) {
	db, hangs := ownDatabase(t, pgtest.LogStatements()), ownDatabase(t, nil)
	if err := hangs.Server.Pause(); err != nil {
		t.Fatal(err)
	}
	const targets = 10
	config := "targets:\n- {name: hangs, dsn: '" + hangs.DSN + "'}\n"
	for i := range targets {
		config += fmt.Sprintf("- {name: t%d, dsn: '%s', locks: [{key: %[1]d}]}\n", i, db.DSN)
	}
	args := []string{"locks", "--poll.timeout=1h", "--config.file=" + string(newTestFile(t, config))}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { run(ctx, args, io.Discard, io.Discard) })
	admin := db.Connect(t)
	pgtest.Eventually(t, patience, "all have connected, and one is left", func() (bool, string) {
		asked := strings.Count(strings.Join(pgtest.Statements(db.Server, "leader-exporter"), ""), "pg_postmaster_start_time")
		open := backends(t, admin)
		return asked == targets && open == 1, fmt.Sprint(asked, open)
	})
}

func TestLocksNeedsFewConnectionsForManyTargets(t *testing.T) {
	db := ownDatabase(t, map[string]string{"max_connections": "16", "post_auth_delay": "1"})
	config := "targets:\n"
	for i := range 20 { // each of these logins keeps its connection for a second
		config += fmt.Sprintf("- {name: t%d, dsn: '%s', locks: [{key: %[1]d}]}\n", i, db.DSN)
	}
	code, out, problem := command(t, "locks", "--poll.timeout=1h", "--config.file="+string(newTestFile(t, config)))
	if code != exitOK {
		t.Errorf("exit code %d:\n%s%s", code, out, problem)
	}
}

func TestLocksGivesUpOnAServerThatHangs(t *testing.T) {
	db := ownDatabase(t, nil)
	if err := db.Server.Pause(); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	code, _, problems := command(t, "locks", "--poll.timeout=50ms")
	timeout := regexp.QuoteMeta(context.DeadlineExceeded.Error()) + "|" + regexp.QuoteMeta(os.ErrDeadlineExceeded.Error())
	if code != exitFailed || !regexp.MustCompile(`^.*locks: .*(`+timeout+`).*\n$`).MatchString(problems) {
		t.Errorf("exit code %d\n%s", code, problems)
	}
}

func TestLocksSaysWhatTheRoleCannotSee(t *testing.T) {
	db := ownDatabase(t, map[string]string{"max_prepared_transactions": "1"})
	_, plain := newRole(t, db, "plain")
	lockAs(t, db, "python-1", "SELECT pg_advisory_lock(42)")
	lockAs(t, db, "", "BEGIN; SELECT pg_advisory_xact_lock(9); PREPARE TRANSACTION 'order 7'")
	t.Setenv("LEADER_EXPORTER_DSN", plain)
	require := func(pattern string) {
		t.Helper()
		code, table, problems := command(t, "locks")
		if code != exitOK || !regexp.MustCompile(pattern).MatchString(table+problems) {
			t.Errorf("exit code %d, want %s in\n%s%s", code, pattern, table, problems)
		}
	}
	require(`(?s)\d+ +python-1 +postgres +- +- +- +0\n.*KEY=42 .*hint: .*CLIENT.*pg_read_all_stats.*pg_monitor.*\n$`)
	for _, sql := range []string{
		"REVOKE SELECT ON pg_roles FROM public",
		"GRANT SELECT ON pg_roles TO public; REVOKE EXECUTE ON FUNCTION pg_get_userbyid FROM public",
	} {
		execIn(t, db, sql)
		require(`(?s)'order 7' +postgres .*python-1 +postgres .*grant pg_read_all_stats .* pg_monitor .*\n$`)
	}
	execIn(t, db, "REVOKE EXECUTE ON FUNCTION pg_stat_get_activity, pg_prepared_xact, pg_postmaster_start_time, "+
		"pg_is_in_recovery, pg_get_userbyid, pg_control_system FROM public")
	require(`(?s)prepared transaction +- .* no +\d+ +- +- .*KEY=42 .*EXECUTE on pg_stat_get_activity.*on pg_prepared_xact`)
}

// The keys that must stay are the highest, and the session with the many locks holds three of them.
func TestManyLocksDoNotCrowdOutAnElection(t *testing.T) {
	db := ownDatabase(t, map[string]string{"max_locks_per_transaction": "512"})
	lockAs(t, db, "queue", "SELECT pg_advisory_lock(1886156915, 1), count(pg_advisory_lock(i)) "+
		"FROM generate_series(1, 20000) AS i")
	lockAs(t, db, "leader", "SELECT pg_advisory_lock(-1)")
	waitFor(t, db, "19999")
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	t.Setenv("LEADER_EXPORTER_KEY", "20000")
	servers, lines := listed(t, exitOK)
	if len(lines) != 1000 || servers[0].Omitted != 19002 {
		t.Fatalf("%d locks, and %d left out", len(lines), servers[0].Omitted)
	}
	requireLines(t, lines[:4],
		"default postgres 20000 exclusive other watched=true queue waiters=0",
		"default postgres 1886156915/1 exclusive library watched=false queue waiters=0",
		"default postgres 19999 exclusive other watched=false queue waiters=1",
		"default postgres -1 exclusive other watched=false leader waiters=0",
	)
	_, table, _ := command(t, "locks")
	_, below, _ := strings.Cut(table, "Left out: 19002 more")
	if !strings.Contains(below, "KEY=-1 ") || strings.Count(below, "export") != 10 {
		t.Errorf("below the table:\n%s", below)
	}
}

func TestNamesInTheListOfLocksAreHarmless(t *testing.T) {
	db := ownDatabase(t, nil)
	names := []string{hostileName, "$(id)", "${HOME}", `a", "b`, "*", "Zoë's", "Zoë 1"}
	for i, name := range names {
		execIn(t, db, "CREATE DATABASE unnamed")
		execIn(t, db, renameSQL("pg_database", "datname", name))
		config, err := pgx.ParseConfig(db.DSN)
		if err != nil {
			t.Fatal(err)
		}
		config.Database, config.RuntimeParams["application_name"] = name, "`id`"+hostileName
		conn, err := pgx.ConnectConfig(t.Context(), config)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close(context.Background()) })
		if _, err := conn.Exec(t.Context(), "SELECT pg_advisory_lock($1)", i); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	_, out, _ := command(t, "locks")
	table, settings, _ := strings.Cut(out, "\n\n")
	requireHarmless(t, table+"\n", len(names)+1, "")
	if !strings.Contains(table, harmless) || strings.ContainsAny(settings, "$`*'\\") ||
		strings.Count(settings, `["YOUR-DATABASE"]`) != len(names)-1 || !strings.Contains(settings, `["Zoë 1"]`) {
		t.Errorf("want escaped names in the table, and only plain ones below:\n%s", out)
	}
	_, text, _ := command(t, "locks", "--output=json")
	requireHarmless(t, text, strings.Count(text, "\n"), "")
	if servers, _ := listed(t, exitOK); servers[0].Locks[0].Datname != hostileName {
		t.Errorf("JSON does not have the name:\n%s", text)
	}
}

func TestStatusPageNamesLocksUntilTheKeyHasBeenHeld(t *testing.T) {
	const hint = "<code>leader-exporter locks --config.file="
	db := pgtest.Database(t)
	config := "targets: [{name: a, dsn: '" + db.DSN + "', locks: [{key: %d}]}]"
	file := newTestFile(t, fmt.Sprintf(config, 42))
	e := startExporter(t, "--config.file="+string(file), "--web.enable-lifecycle")
	e.awaitBody(t, "/", hint)
	holder := lockAs(t, db, "python-1", "SELECT pg_advisory_lock(42)")
	e.awaitBody(t, "/", "python-1 leads")
	e.requirePageWithout(t, hint)
	if err := holder.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	e.awaitBody(t, "/", "No leader")
	e.requirePageWithout(t, hint)
	file.write(t, fmt.Sprintf(config, 43))
	e.reload(t)
	e.awaitBody(t, "/", hint)
}

// The extension holds one lock with the numbers of a held key, and one with those of a free key.
func TestLocksAndCheckIgnoreTheLocksOfAnExtension(t *testing.T) {
	db := ownDatabase(t, nil)
	extension := lockAs(t, db, "extension", "SELECT pg_advisory_lock(1000::int8 << 32), pg_advisory_lock(7)")
	db.ShowAsExtension(t, extension.PgConn().PID())
	lockAs(t, db, "shop", "SELECT pg_advisory_lock(1000, 0), pg_advisory_lock(42)")

	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	t.Setenv("LEADER_EXPORTER_CHECK_INTERVAL", "none")

	for key, want := range map[string]int{"1000/0": exitOK, "7": exitNoLeader} {
		t.Setenv("LEADER_EXPORTER_KEY", key)
		if code, table, problems := command(t, "check"); code != want {
			t.Errorf("key %s: exit code %d, want %d\n%s%s", key, code, want, table, problems)
		}
	}

	t.Setenv("LEADER_EXPORTER_KEY", "1000/0")
	_, lines := listed(t, exitOK)
	requireLines(t, lines,
		"default postgres 1000/0 exclusive other watched=true shop waiters=0",
		"default postgres 42 exclusive other watched=false shop waiters=0")
}
