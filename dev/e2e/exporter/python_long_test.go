//go:build long

package exporter_test

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/demo/stack"
	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// The safeguards of the example.
const (
	heartbeat   = `ask\(conn, "SELECT true"\)`
	idleTimeout = `ask\(conn, "SELECT set_config.*`
	timeLimit   = `alarm\.start\(\)`
)

// without returns the edits that remove these safeguards from the example.
func without(safeguards ...string) (edits []string) {
	for _, pattern := range safeguards {
		edits = append(edits, pattern, "pass")
	}
	return edits
}

// Two copies of examples/python run beside the exporter, Prometheus and Alertmanager, and check once a second.
func TestLongServiceWithOnlyTheGauge(t *testing.T) {
	t.Setenv("PATH", rig.Commands(t)+":"+os.Getenv("PATH"))

	t.Run("the example ends each fault with one leader", func(t *testing.T) {
		t.Parallel()
		s := startPython(t, "1s")
		leader := s.awaitOneLeader(t, time.Time{}, 2)
		// The rule for crashing leaders is the last to have enough samples, after 48 check intervals.
		s.await(t, "leader_lock_term_age_seconds > 50 unless on () ALERTS")
		s.await(t, `absent(count_over_time(ALERTS{alertstate="firing"}[1h]))`)
		const success = `leader_work_last_success_timestamp_seconds{work="outbox"}`
		s.await(t, "time() - "+success+" < 10 and on (instance) plexsphere_background_leader == 1")
		s.await(t, success+" == 0")

		began := time.Now()
		s.processes[leader].Stop()
		s.awaitOneLeader(t, began, 1)
		s.start(t, leader)
		leader = s.awaitOneLeader(t, began, 2)

		s.pass(t, endedSession, leader)
		leader = s.awaitOneLeader(t, began, 2)

		began = time.Now()
		thaw := s.pass(t, frozenSession, leader)
		thaw()
		leader = s.awaitOneLeader(t, began, 2)

		s.pass(t, stalledSession, leader)
		leader = s.awaitOneLeader(t, began, 2)

		began = time.Now()
		thaw = s.pass(t, frozenLeader, leader)
		worked := strings.Count(s.processes[leader].Log.String(), "working")
		thaw()
		s.awaitOneLeader(t, began, 2)
		if log := s.processes[leader].Log.String(); strings.Count(log, "working") > worked+1 { // one may have begun
			t.Errorf("the frozen leader has worked on:\n%s", log)
		}

		began = time.Now()
		s.restartDatabase(t)
		leader = s.awaitOneLeader(t, began, 2)

		// Only its own time limit tells the leader that the network is cut.
		began, logged := time.Now(), len(s.processes[leader].Log.String())
		s.network.Cut()
		s.awaitGivingUp(t, leader, logged)
		s.await(t, "sum(plexsphere_background_leader) == 0")
		s.network.Heal()
		s.awaitOneLeader(t, began, 2)
	})

	t.Run("without a safeguard, it fails that test and pages", testLockCodeWithoutASafeguard)
	t.Run("workers on one port page for two leaders, and not for a takeover", testWorkersOnOnePort)
}

// The process outlives its work if it has another thread. It must not go on leading then.
func TestLongPythonExampleEndsItsTermWithItsWork(t *testing.T) {
	db := pgtest.Database(t)
	cmd := exec.Command(python(), "-B", "-c", `
import logging, os, replica, signal, threading
threading.Thread(target=threading.Event().wait).start()
logging.info = lambda text: 1 / (text != "working")
try:
    replica.main()
finally:
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    print("the work has ended", flush=True)
    signal.pause()`)
	cmd.Dir = manual.Root(t) + "/examples/python"
	cmd.Env = append(os.Environ(), "DATABASE_URL="+db.DSN, "ADDRESS=localhost:0")
	process, conn := rig.Start(t, cmd), db.Connect(t)
	pgtest.Eventually(t, patience, "the lock is free after the work", func() (free bool, log string) {
		log = process.Log.String()
		err := conn.QueryRow(t.Context(), "SELECT pg_try_advisory_xact_lock(42)").Scan(&free)
		return err == nil && free && strings.Contains(log, "the work has ended"), log
	})
}

func TestLongPythonExampleLeadsThroughAPoolerOnlyWithoutItsTest(t *testing.T) {
	const refuses, leads = "connect directly", "has the lock"
	for mode, test := range map[string]struct {
		edits          []string
		logs, neverLog string
	}{
		"transaction": {nil, refuses, leads},
		"session":     {[]string{`if not ask\(conn, "SELECT pg_backend_pid.*`, "if False:"}, leads, refuses},
	} {
		t.Run(mode, func(t *testing.T) {
			db := pgtest.Database(t)
			pooler, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: db.Server, Mode: mode, PoolSize: 1})
			must(t, err)
			t.Cleanup(func() { must(t, pooler.Close()) })
			cmd := exec.Command(python(), copyEdited(t, t.TempDir(), "examples/python/replica.py", test.edits...))
			cmd.Env = append(os.Environ(), "DATABASE_URL="+pooler.DSN(db.Name), "ADDRESS=localhost:0")
			process := rig.Start(t, cmd)
			pgtest.Eventually(t, patience, "the replica decides", func() (bool, string) {
				return regexp.MustCompile(refuses + "|" + leads).MatchString(process.Log.String()), process.Log.String()
			})
			process.Stop()
			if log := process.Log.String(); !strings.Contains(log, test.logs) || strings.Contains(log, test.neverLog) {
				t.Errorf("want %q:\n%s", test.logs, log)
			}
			var timeout string
			next := (&pgtest.DB{DSN: pooler.DSN(db.Name) + "&default_query_exec_mode=exec"}).Connect(t)
			if must(t, next.QueryRow(t.Context(), "SHOW idle_session_timeout").Scan(&timeout)); timeout != "0" {
				t.Errorf("the pooler's next client has the timeout %s", timeout)
			}
		})
	}
}

func TestLongPythonExampleRefusesABadURLWithoutPrintingIt(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, python(), manual.Root(t)+"/examples/python/replica.py")
	cmd.Env = append(os.Environ(), "DATABASE_URL=postgresql+psycopg://app:secret@localhost/app", "ADDRESS=localhost:0")
	out, _ := cmd.CombinedOutput()
	if text := string(out); cmd.ProcessState.ExitCode() != 1 || strings.Contains(text, "secret") ||
		!strings.Contains(text, "DATABASE_URL") {
		t.Errorf("%v:\n%s", cmd.ProcessState, out)
	}
}

func python() string { return cmp.Or(os.Getenv("LEADER_EXPORTER_PYTHON"), "/usr/bin/python3") }

// pythonService is a deployment of the example. A replica's name is its address.
type pythonService struct {
	server             *pgserver.Server
	network            *faultproxy.Proxy // between the replicas and the server
	program, dsn, prom string
	processes          map[string]*rig.Process
	commands           map[string]*exec.Cmd
	pages              *syncbuf.Buffer
}

// startPython starts two replicas, and gives the exporter this check interval.
func startPython(t *testing.T, checkInterval string, edits ...string) *pythonService {
	t.Helper()
	s, replicas := newPython(t, edits...), make([]string, 2)
	for i := range replicas {
		var err error
		replicas[i], err = freeport.Address()
		must(t, err)
		s.start(t, replicas[i])
	}
	s.monitor(t, checkInterval, replicas...)
	return s
}

// newPython starts the database, and copies the example with these pairs of a pattern and its replacement.
func newPython(t *testing.T, edits ...string) *pythonService {
	t.Helper()
	folder := t.TempDir()
	edits = append([]string{`INTERVAL = 5\.0`, "INTERVAL = 1.0"}, edits...)
	s := &pythonService{
		server: pgtest.Cluster(t, pgserver.Options{}), program: copyEdited(t, folder, "examples/python/replica.py", edits...),
		processes: map[string]*rig.Process{}, commands: map[string]*exec.Cmd{},
	}
	must(t, s.server.Exec(t.Context(), "postgres",
		"CREATE ROLE plain LOGIN; CREATE ROLE watcher LOGIN IN ROLE pg_read_all_stats"))
	var err error
	s.network, err = faultproxy.Start(fmt.Sprint("127.0.0.1:", s.server.Port()))
	must(t, err)
	t.Cleanup(s.network.Close)
	s.dsn = "postgres://plain@" + s.network.Addr() + "/postgres"
	return s
}

func (s *pythonService) monitor(t *testing.T, checkInterval string, replicas ...string) {
	t.Helper()
	folder := filepath.Dir(s.program)
	watcher := serveScript(t, folder, fmt.Sprintf(
		"LEADER_EXPORTER_DSN='%s' LEADER_EXPORTER_KEY=42 LEADER_EXPORTER_CHECK_INTERVAL=%s exec leader-exporter",
		strings.Replace(s.server.DSN("postgres"), "postgres@", "watcher@", 1), checkInterval), "--poll.interval=200ms")
	s.pages, s.prom = startMonitoring(t, folder, watcher.Address, replicas...)
}

func (s *pythonService) start(t *testing.T, name string) {
	t.Helper()
	cmd := exec.Command(python(), s.program)
	cmd.Env = append(os.Environ(), "DATABASE_URL="+s.dsn, "REPLICA="+name, "ADDRESS="+name)
	s.commands[name], s.processes[name] = cmd, rig.Start(t, cmd)
}

func (s *pythonService) restartDatabase(t *testing.T) {
	t.Helper()
	must(t, s.server.Stop(pgserver.Fast))
	must(t, s.server.Start(t.Context()))
}

// oneLeader returns a query for a term that began after that time. This many replicas must have answered a scrape
// since, and only the one that holds the lock may claim to lead.
func oneLeader(after time.Time, replicas int) string {
	return fmt.Sprintf(`plexsphere_background_leader == 1
		and on () sum(plexsphere_background_leader) == 1
		and on (instance) label_replace(leader_lock_holder_info, "instance", "$1", "application_name", "(.*)")
		and on () count(timestamp(plexsphere_background_leader)
			> scalar(leader_lock_term_start_timestamp_seconds > %f) + 2) == %d`, float64(after.UnixMilli())/1000, replicas)
}

func (s *pythonService) awaitOneLeader(t *testing.T, after time.Time, replicas int) (name string) {
	t.Helper()
	answer := s.await(t, oneLeader(after, replicas))
	return regexp.MustCompile(`"instance":"([^"]*)"`).FindStringSubmatch(answer)[1]
}

// awaitGivingUp waits until the leader gives up its connection. It ignores the bytes that were logged before the fault.
func (s *pythonService) awaitGivingUp(t *testing.T, leader string, logged int) {
	t.Helper()
	pgtest.Eventually(t, patience, "the leader gives up its connection", func() (bool, string) {
		log := s.processes[leader].Log.String()[logged:]
		return strings.Contains(log, "no connection"), log
	})
}

// await returns the answer of Prometheus once the query has a result.
func (s *pythonService) await(t *testing.T, query string) (answer string) {
	t.Helper()
	return eventually(t, query, s.hasResult(t, query))
}

// verdict says whether something holds now, and what it has seen.
type verdict func() (holds bool, state string)

// hasResult holds if the query has a result. Its state is then the answer of Prometheus.
func (s *pythonService) hasResult(t *testing.T, query string) verdict {
	return func() (bool, string) {
		answer, err := stack.Fetch(t.Context(), s.prom, "/api/v1/query?query="+url.QueryEscape(query))
		if strings.Contains(answer, `"result":[{`) {
			return true, answer
		}
		alerts, _ := stack.Fetch(t.Context(), s.prom, "/api/v1/query?query="+url.QueryEscape("count_over_time(ALERTS[1h])"))
		return false, fmt.Sprint(answer, err, alerts)
	}
}

// eventually returns the state of the verdict once it holds. It asks rarely, to spare Prometheus.
func eventually(t *testing.T, fact string, look verdict) (state string) {
	t.Helper()
	ticker := time.NewTicker(200 * time.Millisecond)
	defer ticker.Stop()
	pgtest.Eventually(t, 4*patience, fact, func() (holds bool, _ string) {
		<-ticker.C
		holds, state = look()
		return holds, state
	})
	return state
}

func (s *pythonService) awaitPage(t *testing.T, pattern string) {
	t.Helper()
	page := regexp.MustCompile(`"status":"firing","labels":{"alertname":"` + pattern)
	pgtest.Eventually(t, 4*patience, "a page matches "+pattern, func() (bool, string) {
		return page.MatchString(s.pages.String()), s.pages.String()
	})
}
