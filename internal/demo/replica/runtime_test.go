package replica_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/demo/replica"
	"github.com/plexsphere/leader-exporter/internal/demo/workload"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

const (
	checkInterval = 2 * time.Second // long enough that a busy machine causes no leader change
	loopInterval  = 50 * time.Millisecond
	patience      = 30 * time.Second
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// running is a replica that runs in this process.
type running struct {
	address  string
	log      *syncbuf.Buffer
	stop     context.CancelFunc
	returned chan error
}

// start runs a replica until the test ends.
func start(t *testing.T, dsn string, configure ...func(*replica.Options)) *running {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	r := &running{address: address, log: &syncbuf.Buffer{}, returned: make(chan error, 1)}
	opts := replica.Options{
		Name: "replica-" + t.Name(), Address: r.address, DSN: dsn,
		CheckInterval: checkInterval, LoopInterval: loopInterval, Restarts: 3,
		MinBackoff: 10 * time.Millisecond, Cooldown: time.Hour, BootTimeout: patience,
	}
	for _, f := range configure {
		f(&opts)
	}
	ctx, cancel := context.WithCancel(t.Context())
	r.stop = cancel
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.returned <- replica.Run(ctx, opts, slog.New(slog.NewTextHandler(r.log, nil)))
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
	return r
}

// get returns the status and body of a page. Status 0 means that the replica did not respond.
func (r *running) get(t *testing.T, path string) (status int, body string) {
	t.Helper()
	resp, err := http.Get("http://" + r.address + path)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, err.Error()
	}
	return resp.StatusCode, string(content)
}

// readiness returns the status and the decoded body of /readyz. Status 0 means that the replica did not respond.
func (r *running) readiness(t *testing.T) (status int, answer replica.Readiness) {
	t.Helper()
	status, body := r.get(t, "/readyz")
	if status == 0 {
		return 0, answer
	}
	if err := json.Unmarshal([]byte(body), &answer); err != nil || answer.Ready != (status == http.StatusOK) {
		t.Errorf("/readyz: status %d, %v:\n%s", status, err, body)
	}
	return status, answer
}

// count returns the number of lines of /metrics that match the pattern.
func (r *running) count(t *testing.T, pattern string) int {
	t.Helper()
	_, page := r.get(t, "/metrics")
	return len(regexp.MustCompile("(?m)^"+pattern+"$").FindAllString(page, -1))
}

// value returns the value of the series with these label values, or -1 if there is none. Order the values by label
// name.
func (r *running) value(t *testing.T, name string, labels ...string) float64 {
	t.Helper()
	if len(labels) > 0 {
		name += `{\w+="` + strings.Join(labels, `",\w+="`) + `"}`
	}
	_, page := r.get(t, "/metrics")
	series := regexp.MustCompile("(?m)^" + name + " (.+)$").FindStringSubmatch(page)
	if series == nil {
		return -1
	}
	value, err := strconv.ParseFloat(series[1], 64)
	if err != nil {
		t.Error(err)
	}
	return value
}

// ticks returns the number of successful passes of the loop.
func (r *running) ticks(t *testing.T, loop string) float64 {
	t.Helper()
	return r.value(t, "plexsphere_background_loop_ticks_total", loop, "ok")
}

// await waits until holds returns true.
func (r *running) await(t *testing.T, fact string, holds func() bool) {
	t.Helper()
	pgtest.Eventually(t, patience, fact, func() (bool, string) { return holds(), r.log.String() })
}

// awaitLeader waits until the replica leads and its loops have run.
func (r *running) awaitLeader(t *testing.T) {
	t.Helper()
	r.await(t, "it leads and its loops tick", func() bool {
		return r.value(t, "plexsphere_background_leader") == 1 && r.ticks(t, "auth-state-sweep") > 0
	})
}

// awaitTicks waits for further successful passes of the loop.
func (r *running) awaitTicks(t *testing.T, loop string) {
	t.Helper()
	before := r.ticks(t, loop)
	r.await(t, loop+" ticks on", func() bool { return r.ticks(t, loop) >= before+3 })
}

func (r *running) awaitReady(t *testing.T) {
	t.Helper()
	r.await(t, "it is ready", func() bool { status, _ := r.readiness(t); return status == http.StatusOK })
}

// prepare returns a database with the tables of the workload, and a connection that has run the statements.
func prepare(t *testing.T, statements ...string) (*pgtest.DB, *pgx.Conn) {
	t.Helper()
	db := pgtest.Database(t)
	if err := workload.Create(t.Context(), db.Pool(t)); err != nil {
		t.Fatal(err)
	}
	conn := db.Connect(t)
	for _, sql := range statements {
		exec(t, conn, sql)
	}
	return db, conn
}

func exec(t *testing.T, conn *pgx.Conn, sql string, args ...any) {
	t.Helper()
	if _, err := conn.Exec(t.Context(), sql, args...); err != nil {
		t.Fatal(err)
	}
}

// workers returns the names of all workers: the election, the loops of the leader and of every replica, and the job.
func workers() []string {
	return strings.Fields(`background-leader
		invitations-expire approvals-expire actions-timeout access-session-sweep auth-state-sweep rate-budget-sweep
		sse-nonce-sweep credentials-sweeper cloud-credentials-sweeper management-fleet-reconcile
		provisioning-broker-reconcile artifacts-refresh blueprint-catalogs-tracking peers-endpoint-sweeper
		reachability-evaluator audit-archiver authz-outbox-consumer
		capacity-collector observability-routing-consume sse-relay sse-signing-key-rotation-watcher peers-relay-assigner
		sse-signing-key-rotation`)
}

// The replica has the workers and probes of the plexsphere documentation, and all of them work.
func TestReplicaHasAllWorkersAndProbes(t *testing.T) {
	t.Parallel()
	r := start(t, pgtest.Database(t).DSN)
	r.awaitLeader(t)
	for _, name := range workers() {
		r.await(t, "worker "+name+" runs", func() bool { return r.value(t, "plexsphere_worker_up", name) == 1 })
	}
	if n := r.count(t, "plexsphere_worker_up.*"); n != len(workers()) {
		t.Errorf("%d workers, want %d", n, len(workers()))
	}
	r.awaitReady(t)
	status, answer := r.readiness(t)
	probes := strings.Fields(`access-session-sweeper actions-timeout approvals-expire artifacts-refresh
		invitations-expire management-fleet-reconcile provisioning-broker-reconcile workers`)
	if names := slices.Sorted(maps.Keys(answer.Probes)); status != http.StatusOK || !slices.Equal(names, probes) {
		t.Errorf("/readyz: %d, probes %q; want %q", status, names, probes)
	}
	for _, name := range workers()[1:18] {
		if r.value(t, "plexsphere_background_loop_running", name) < 0 {
			t.Errorf("loop %s has no metrics", name)
		}
	}
}

// Without a DSN, there is no elector and no loop.
func TestReplicaWithoutDSNRunsNoLoops(t *testing.T) {
	t.Parallel()
	r := start(t, "")
	r.awaitReady(t)
	if _, answer := r.readiness(t); len(answer.Probes) != 1 || !answer.Probes["workers"].OK {
		t.Errorf("probes %v, want workers alone", answer.Probes)
	}
	if n := r.count(t, "plexsphere_.*"); n != 0 {
		t.Errorf("%d series of a replica without a database", n)
	}
	r.stop()
	if err := <-r.returned; err != nil {
		t.Errorf("Run = %v", err)
	}
}

// Boot passes process the rows that became due while no replica ran. They run before the replica is ready, also on a
// standby.
func TestBootPassesRunBeforeReady(t *testing.T) {
	t.Parallel()
	db, admin := prepare(t, "SELECT pg_advisory_lock(1886156915, 1)") // another session leads
	if err := workload.Seed(t.Context(), admin, 0); err != nil {
		t.Fatal(err)
	}
	r := start(t, db.DSN)
	r.awaitReady(t)
	rows, err := admin.Query(t.Context(), "SELECT DISTINCT loop FROM processed WHERE origin <> 'replica' ORDER BY loop")
	if err != nil {
		t.Fatal(err)
	}
	processed, err := pgx.CollectRows(rows, pgx.RowTo[string])
	want := strings.Fields(`access-session-sweep actions-timeout approvals-expire artifacts-refresh
		invitations-expire management-fleet-reconcile provisioning-broker-reconcile`)
	if err != nil || !slices.Equal(processed, want) {
		t.Errorf("processed before ready: %q, %v; want %q", processed, err, want)
	}
}

// A replica that starts before its database server waits for it.
func TestReplicaWaitsForItsServer(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{})
	if err := server.Stop(pgserver.Fast); err != nil {
		t.Fatal(err)
	}
	r := start(t, server.DSN("postgres"))
	if err := server.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.awaitLeader(t)
}

// If the server has no free connection, a starting replica waits for one.
func TestReplicaWaitsForAConnection(t *testing.T) {
	t.Parallel()
	const most = 30
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{
		"max_connections": fmt.Sprint(most), "superuser_reserved_connections": "0", "log_line_prefix": "SQLSTATE %e ",
	}})
	var crowd []*pgx.Conn
	for range most {
		crowd = append(crowd, (&pgtest.DB{DSN: server.DSN("postgres")}).Connect(t))
	}
	r := start(t, server.DSN("postgres"))
	pgtest.Eventually(t, patience, "the server has refused the replica", func() (bool, string) {
		log := server.Log()
		return strings.Contains(log, "SQLSTATE 53300"), log // too_many_connections
	})
	select {
	case err := <-r.returned:
		t.Fatalf("Run = %v, want that it waits", err)
	default:
	}
	for _, conn := range crowd {
		conn.Close(t.Context())
	}
	r.awaitLeader(t)
}

// If the server rejects the replica for good, the replica exits at once and reports the reason.
func TestReplicaExitsIfServerRejectsIt(t *testing.T) {
	t.Parallel()
	dsn := strings.Replace(pgtest.Database(t).DSN, "/test_", "/no_such_", 1)
	r := start(t, dsn, func(o *replica.Options) { o.BootTimeout = time.Hour })
	select {
	case err := <-r.returned:
		if err == nil || !strings.Contains(err.Error(), "3D000") {
			t.Errorf("Run = %v, want that there is no such database", err)
		}
	case <-time.After(patience):
		t.Error("the replica still runs")
	}
}

// While a boot pass runs, /readyz reports that the replica is booting. The election does not wait for the pass.
func TestBootPassKeepsTheReplicaUnready(t *testing.T) {
	t.Parallel()
	db, _ := prepare(t, "BEGIN", "LOCK TABLE invitations")
	r := start(t, db.DSN, func(o *replica.Options) { o.BootTimeout, o.LoopInterval = time.Hour, time.Hour })
	r.awaitLeader(t)
	r.await(t, "it says that it boots", func() bool {
		status, answer := r.readiness(t)
		return status == http.StatusServiceUnavailable &&
			strings.Contains(answer.Probes[replica.Booting].Error, "boot passes") &&
			r.value(t, "plexsphere_background_loop_running", "invitations-expire") == 1
	})
}

// A boot pass has a time limit. The loop's probe then fails, and the log has the timeout.
func TestBootPassTimesOut(t *testing.T) {
	t.Parallel()
	db, _ := prepare(t, "BEGIN", "LOCK TABLE invitations")
	r := start(t, db.DSN, func(o *replica.Options) { o.BootTimeout, o.LoopInterval = 3*time.Second, time.Hour })
	r.awaitLeader(t)
	r.await(t, "it has booted", func() bool {
		_, answer := r.readiness(t)
		_, boots := answer.Probes[replica.Booting]
		return !boots && answer.Probes["invitations-expire"].Error != "" &&
			strings.Contains(r.log.String(), context.DeadlineExceeded.Error())
	})
	if n := r.count(t, "plexsphere_worker_up.* 1"); n != len(workers()) {
		t.Errorf("%d workers run in a replica that has booted, want %d", n, len(workers()))
	}
}

// The replica is not ready until the relay assigner has set the readiness flag.
func TestRelayAssignerSetsTheReadinessFlag(t *testing.T) {
	t.Parallel()
	r := start(t, pgtest.Database(t).DSN, func(o *replica.Options) {
		o.Faults = map[string]string{"peers-relay-assigner": "error"}
	})
	r.awaitLeader(t)
	r.await(t, "it has booted, and says why it is not ready", func() bool {
		status, answer := r.readiness(t)
		return status == http.StatusServiceUnavailable &&
			strings.Contains(answer.Probes[replica.Booting].Error, "peers-relay-assigner")
	})
}

// Each replica caches the signing key in memory and invalidates it when the key has a new version.
func TestKeyWatcherRunsOnEveryReplica(t *testing.T) {
	t.Parallel()
	db, admin := prepare(t)
	noRotation := func(o *replica.Options) { o.Faults = map[string]string{"sse-signing-key-rotation": "error"} }
	replicas := []*running{start(t, db.DSN, noRotation), start(t, db.DSN, noRotation)}
	for _, version := range []string{"1", "2"} {
		for _, r := range replicas {
			r.await(t, "its key is of version "+version, func() bool {
				return strings.Contains(r.log.String(), `msg="signing key cache invalidated" version=`+version)
			})
		}
		exec(t, admin, "UPDATE sse_signing_key SET version = 2")
	}
}

// A replica can boot while a pass of another replica waits for a row lock. This once failed: the booting replica waited
// for an index and blocked all writers.
func TestBootDoesNotBlockOtherReplicas(t *testing.T) {
	t.Parallel()
	db, admin := prepare(t, "INSERT INTO auth_states (elapses_at) VALUES (now())")
	exec(t, db.Connect(t), "BEGIN; SELECT FROM auth_states FOR UPDATE")
	leader := start(t, db.DSN)
	leader.await(t, "a pass waits for the row", func() bool {
		var waiting bool
		err := admin.QueryRow(t.Context(), `SELECT EXISTS (SELECT FROM pg_stat_activity
			WHERE datname = current_database() AND wait_event_type = 'Lock')`).Scan(&waiting)
		return err == nil && waiting
	})
	booted := start(t, db.DSN, func(o *replica.Options) { o.Name = "booted" })
	booted.awaitReady(t)
	leader.awaitTicks(t, "approvals-expire")
}

// The loop sse-nonce-sweep has its own interval. The other loops run once when the term begins, and then wait for
// theirs, which may be longer than an hour.
func TestNonceSweepHasItsOwnInterval(t *testing.T) {
	t.Parallel()
	r := start(t, pgtest.Database(t).DSN, func(o *replica.Options) {
		o.LoopInterval, o.NonceTTL = 24*time.Hour, loopInterval
	})
	r.awaitLeader(t)
	r.awaitTicks(t, "sse-nonce-sweep")
	if n := r.ticks(t, "auth-state-sweep"); n != 1 {
		t.Errorf("another loop has ticked %v times within its day, want once", n)
	}
}

// A replica that receives a stop signal steps down before it exits, without an error or a warning.
func TestStopStepsDownFirst(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	first := start(t, db.DSN)
	first.awaitLeader(t)
	second := start(t, db.DSN, func(o *replica.Options) { o.Name = "second" })
	second.awaitReady(t)
	first.stop()
	if err := <-first.returned; err != nil {
		t.Errorf("Run = %v\n%s", err, first.log)
	}
	log := first.log.String()
	down, released := strings.Index(log, "stepping down"), strings.Index(log, "background leader lock released")
	if down < 0 || released < down || strings.Contains(log, "level=WARN") || strings.Contains(log, "level=ERROR") {
		t.Errorf("log of a clean stop:\n%s", log)
	}
	second.awaitLeader(t)
}

// Errors name the wrong option and never contain the password.
func TestRunReportsWrongOptions(t *testing.T) {
	for name, tc := range map[string]struct {
		configure func(*replica.Options)
		want      string
	}{
		"DSN": {
			func(o *replica.Options) { o.DSN = "host=h password = secr3t port=abc" },
			"PLEXSPHERE_DSN: malformed connection string",
		},
		"break": {
			func(o *replica.Options) { o.Faults = map[string]string{"no-such-loop": "hang"} },
			"--break=no-such-loop: there is no loop of that name",
		},
		"address": {func(o *replica.Options) { o.DSN, o.Address = "", "256.0.0.1:0" }, "--web.listen-address: "},
	} {
		t.Run(name, func(t *testing.T) {
			r := start(t, "postgres://127.0.0.1:1/nowhere", tc.configure)
			err := <-r.returned
			if err == nil || !strings.Contains(err.Error(), tc.want) ||
				strings.Contains(fmt.Sprint(err, r.log), "secr3t") {
				t.Errorf("Run = %v, want %q in it", err, tc.want)
			}
		})
	}
}
