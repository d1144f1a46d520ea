//go:build long

package scenarios_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/demo/stack"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

func TestMain(m *testing.M) {
	if len(os.Args) < 2 || os.Args[1] != "replica" {
		pgtest.Main(m)
	} else if err := runProbe(os.Args[2:]); err != nil {
		panic(err)
	}
}

// testbed is one Prometheus and one Alertmanager that watch many deployments. Most deployments share a PostgreSQL
// server, so the test finds alerts that name the wrong deployment.
type testbed struct {
	*stack.Monitor
	deployments map[string]*testDeployment
	// starting is held while processes start. Starting many at once would slow down the checks of the others.
	starting sync.Mutex
	scraped  []*stack.Deployment // set by scrapeAll
}

// testDeployment is a deployment for one scenario. Its database has the same name.
type testDeployment struct {
	*stack.Deployment
	*testbed
	server *pgserver.Server
}

// newTestbed prepares three replicas and an exporter for each scenario, and starts Prometheus.
func newTestbed(t *testing.T, scenarios []scenario, configure func(*stack.Config)) *testbed {
	t.Helper()
	bin := rig.Commands(t)
	cfg := stack.Config{
		Replicas: 3, CheckInterval: 500 * time.Millisecond, LoopInterval: 30 * time.Second,
		Demo: filepath.Join(bin, "plexsphere-demo"), Exporter: filepath.Join(bin, "leader-exporter"),
		Prometheus: "prometheus", Alertmanager: stack.FindAlertmanager(),
	}
	configure(&cfg)
	b := &testbed{deployments: make(map[string]*testDeployment)}
	shared := pgtest.Cluster(t, pgserver.Options{
		Settings: map[string]string{"max_connections": "500", "max_prepared_transactions": "2"},
		HBA: []string{
			"local all all trust", "host all rotated 127.0.0.1/32 scram-sha-256", "host all all 127.0.0.1/32 trust",
		},
	})
	for _, sql := range []string{
		"CREATE ROLE " + operator + " LOGIN", "GRANT pg_signal_backend, pg_read_all_stats TO " + operator,
	} {
		if err := shared.Exec(t.Context(), "postgres", sql); err != nil {
			t.Fatal(err)
		}
	}
	for _, sc := range scenarios {
		server, cfg := shared, cfg
		if sc.ownServer {
			server = pgtest.Cluster(t, pgserver.Options{})
		}
		if sc.loopInterval > 0 {
			cfg.LoopInterval = sc.loopInterval
		}
		b.deployments[sc.name] = b.newDeployment(t, server, sc.name, cfg)
	}
	var err error
	b.Monitor, err = stack.StartMonitor(t.TempDir(), cfg)
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	b.awaitAnswer(t, "vector(1)")
	return b
}

// newDeployment creates a database whose owner is not a superuser, and chooses the addresses.
func (b *testbed) newDeployment(t *testing.T, server *pgserver.Server, name string, cfg stack.Config) *testDeployment {
	t.Helper()
	d := &testDeployment{testbed: b, server: server}
	dsn := d.createDatabase(t, name)
	var err error
	if d.Deployment, err = stack.NewDeployment(t.TempDir(), name, dsn, cfg); err != nil {
		t.Fatal(err)
	}
	d.Watched = server.DSN(name)
	t.Cleanup(func() { d.stopAll(t) })
	return d
}

// showLogsIfFailed takes the deployment's own subtest, so that the logs of the others do not bury its failure.
func (d *testDeployment) showLogsIfFailed(t *testing.T) {
	t.Helper()
	if !t.Failed() {
		return
	}

	t.Logf("exporter:\n%s", d.LogTail("leader-exporter"))
	for _, r := range d.Replicas {
		t.Logf("%s:\n%s", r.Name, d.LogTail(r.Name))
	}
}

// start starts the replicas and the exporter, and waits until Prometheus has seen all of them and their leader.
func (d *testDeployment) start(t *testing.T) {
	t.Helper()
	d.starting.Lock()
	defer d.starting.Unlock()
	if err := d.StartAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	d.awaitLeader(t)
	d.await(t, "Prometheus scrapes all of "+d.Name, func() (bool, string) {
		return d.Scrapes(context.Background(), d.Deployment), ""
	})
	d.awaitAnswer(t, fmt.Sprintf(
		`plexsphere_background_leader{deployment=%q} == 1 and on (deployment) leader_lock_led == 1`, d.Name))
}

// scrapeAll makes Prometheus scrape all deployments, also those that start later. Call it once, before the first
// fault: a reload interrupts the scrapes of every target, and the text of an alert would then lack a replica or the
// holder.
func (b *testbed) scrapeAll(t *testing.T) {
	t.Helper()
	for _, d := range b.deployments {
		b.scraped = append(b.scraped, d.Deployment)
	}

	must(t, b.ConfigurePrometheus(b.scraped))
	must(t, b.Running["prometheus"].Signal(syscall.SIGHUP))
}

// stopAll stops what is still running.
func (d *testDeployment) stopAll(t *testing.T) {
	t.Helper()
	if err := d.Stop(); err != nil {
		t.Error(err)
	}
}

// createDatabase creates a database and an owner with the same name. It returns the owner's DSN.
func (d *testDeployment) createDatabase(t *testing.T, name string) (dsn string) {
	t.Helper()
	for _, sql := range []string{
		"CREATE ROLE " + name + " LOGIN PASSWORD 'old'", "CREATE DATABASE " + name + " OWNER " + name,
	} {
		if err := d.server.Exec(t.Context(), "postgres", sql); err != nil {
			t.Fatal(err)
		}
	}
	return strings.Replace(d.server.DSN(name), "postgres@", name+":old@", 1)
}

// exec runs a statement in the database as superuser.
func (d *testDeployment) exec(t *testing.T, sql string) {
	t.Helper()
	if err := d.server.Exec(t.Context(), d.Name, sql); err != nil {
		t.Fatal(err)
	}
}

// endLeader terminates the session that holds the lock.
func (d *testDeployment) endLeader(t *testing.T) {
	t.Helper()
	d.exec(t, `SELECT pg_terminate_backend(pid) FROM pg_locks JOIN pg_database d ON d.oid = database
		WHERE locktype = 'advisory' AND granted AND classid = 1886156915 AND objsubid = 2 AND datname = current_database()`)
}

// restart stops the replicas that run, and starts them with additional flags.
func (d *testDeployment) restart(t *testing.T, flags []string, replicas ...stack.ReplicaProcess) {
	t.Helper()
	d.starting.Lock()
	defer d.starting.Unlock()
	d.stopReplicas(t, replicas...)
	for _, r := range replicas {
		if err := d.StartReplica(r, flags...); err != nil {
			t.Fatal(err)
		}
	}
	for _, r := range replicas {
		d.await(t, r.Name+" of "+d.Name+" is up", func() (bool, string) {
			if err := d.Fault(); err != nil {
				t.Fatal(err)
			}
			_, err := stack.Fetch(context.Background(), r.Address, "/metrics")
			return err == nil, fmt.Sprint(err)
		})
	}
}

// replace restarts all replicas one by one, the leader last. So leadership changes only once.
func (d *testDeployment) replace(t *testing.T, flags ...string) {
	t.Helper()
	for _, r := range d.leaderLast(t) {
		d.restart(t, flags, r)
	}
}

// leaderLast returns the replicas in an order in which none takes over just before it is stopped. Each such term would
// count towards BackgroundLeaderFlapping.
func (d *testDeployment) leaderLast(t *testing.T) []stack.ReplicaProcess {
	t.Helper()
	d.awaitLeader(t)
	leader := d.Observe(t.Context()).Holder
	var standbys, leaders []stack.ReplicaProcess
	for _, r := range d.Replicas {
		if r.Name == leader {
			leaders = append(leaders, r)
		} else {
			standbys = append(standbys, r)
		}
	}
	return append(standbys, leaders...)
}

func (d *testDeployment) stopReplicas(t *testing.T, replicas ...stack.ReplicaProcess) {
	t.Helper()
	for _, r := range replicas {
		if d.Running[r.Name] == nil {
			continue
		}
		if err := d.Stop(r.Name); err != nil {
			t.Fatal(err)
		}
	}
}

// watch makes the exporter watch another database.
func (d *testDeployment) watch(t *testing.T, dsn string) {
	t.Helper()
	d.starting.Lock()
	defer d.starting.Unlock()
	d.Watched = dsn
	d.stopReplicas(t, stack.ReplicaProcess{Name: "leader-exporter"})
	if err := d.StartExporter(); err != nil {
		t.Fatal(err)
	}
}

// awaitLeader waits until exactly one replica claims to lead and the exporter confirms it.
func (d *testDeployment) awaitLeader(t *testing.T) {
	t.Helper()
	d.await(t, "one replica of "+d.Name+" leads", func() (bool, string) {
		if err := d.Fault(); err != nil {
			t.Fatal(err)
		}
		seen := d.Observe(context.Background())
		return seen.Agrees(), seen.String()
	})
}

// await checks five times per second, because many subtests wait at the same time.
func (b *testbed) await(t *testing.T, fact string, look func() (bool, string)) {
	t.Helper()
	const timeout = 3 * time.Minute // BackgroundLeaderFlapping looks back two minutes
	ticker := time.NewTicker(200 * time.Millisecond)
	defer ticker.Stop()
	pgtest.Eventually(t, timeout, fact, func() (bool, string) {
		<-ticker.C
		return look()
	})
}

// awaitAnswer waits until Prometheus returns a sample for the query.
func (b *testbed) awaitAnswer(t *testing.T, promql string) {
	t.Helper()
	b.await(t, promql, func() (bool, string) {
		answer, found, err := b.Query(context.Background(), promql)
		return found, fmt.Sprint(answer, err)
	})
}

// firedAlerts returns the alerts of the deployment that fired in Prometheus.
func (b *testbed) firedAlerts(t *testing.T, deployment string) []string {
	t.Helper()
	answer, _, err := b.Query(t.Context(),
		fmt.Sprintf(`count by (alertname) (max_over_time(ALERTS{deployment=%q,alertstate="firing"}[15m]))`, deployment))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, match := range regexp.MustCompile(`"alertname":"(\w+)"`).FindAllStringSubmatch(answer, -1) {
		names = append(names, match[1])
	}
	slices.Sort(names)
	return names
}

// updatesOf returns the updates of one alert of the deployment, in order.
func (b *testbed) updatesOf(deployment, alert string) []stack.AlertUpdate {
	return slices.DeleteFunc(slices.Clone(b.Receiver.After(0)), func(p stack.AlertUpdate) bool {
		return p.Labels["deployment"] != deployment || p.Labels["alertname"] != alert
	})
}
