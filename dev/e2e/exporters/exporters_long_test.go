//go:build long

// Package exporters tests the configurations for other exporters.
package exporters

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/dev/pgexporter"
	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
	"github.com/plexsphere/leader-exporter/leader"
)

const patience = time.Minute

// The tests run in the folder of the configurations.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../../deploy/exporters"); err != nil {
		panic(err)
	}
	pgtest.Main(m)
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func write(t *testing.T, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// start runs a program until the test ends. The last argument gets a free address, which start returns.
func start(t *testing.T, env, name string, args ...string) (address string) {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	args[len(args)-1] += address
	cmd, log := exec.Command(name, args...), new(syncbuf.Buffer)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env), log, log
	process, err := child.Start(cmd, syscall.SIGKILL)
	if err != nil {
		t.Fatalf("%v (run make setup to install it)", err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		_ = process.Stop(ctx, syscall.SIGTERM)
		if t.Failed() {
			t.Logf("%s:\n%s", name, log)
		}
	})
	return address
}

// monitoring is a Prometheus that scrapes a replica and an exporter.
type monitoring struct{ address string }

// query returns the results of an instant query, each as its labels and its value.
func (m monitoring) query(t *testing.T, expr string) (results []string) {
	t.Helper()
	response, err := http.Get("http://" + m.address + "/api/v1/query?" + url.Values{"query": {expr}}.Encode())
	if err != nil {
		return []string{err.Error()}
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	var answer struct {
		Data struct {
			Result []struct {
				Metric map[string]string
				Value  [2]any
			}
		}
	}
	if err != nil || response.StatusCode != http.StatusOK || json.Unmarshal(body, &answer) != nil {
		return []string{fmt.Sprint(response.Status, err, string(body))}
	}
	for _, r := range answer.Data.Result {
		results = append(results, fmt.Sprintf("%v %v", r.Metric, r.Value[1]))
	}
	return results
}

// await waits until the query has exactly one result that matches the pattern, or none if the pattern is empty.
func (m monitoring) await(t *testing.T, expr, pattern string) {
	t.Helper()
	pgtest.Eventually(t, patience, fmt.Sprintf("%s returns %q", expr, pattern), func() (bool, string) {
		got := m.query(t, expr)
		if pattern == "" {
			return len(got) == 0, strings.Join(got, "\n")
		}
		return len(got) == 1 && regexp.MustCompile(pattern).MatchString(got[0]), strings.Join(got, "\n")
	})
}

// missing returns the expression of the alert BackgroundLeaderMissing.
func missing(t *testing.T) string {
	t.Helper()
	text, err := alerts.Rules(alerts.Params{
		CheckInterval: time.Second, ScrapeInterval: time.Second, ScrapeTimeout: time.Second, EvaluationInterval: time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Groups []struct {
			Rules []struct{ Alert, Expr string }
		}
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	for _, rule := range file.Groups[0].Rules {
		if rule.Alert == "BackgroundLeaderMissing" {
			return rule.Expr
		}
	}
	t.Fatal("no such alert")
	return ""
}

// panel returns the first query of a panel of the dashboard.
func panel(t *testing.T, title string) string {
	t.Helper()
	type panel struct {
		Title   string
		Targets []struct{ Expr string }
		Panels  []panel
	}
	var dashboard panel
	if err := json.Unmarshal([]byte(read(t, "../../dashboards/deployment.json")), &dashboard); err != nil {
		t.Fatal(err)
	}
	for _, row := range dashboard.Panels { // a collapsed row contains its panels
		dashboard.Panels = append(dashboard.Panels, row.Panels...)
	}
	for _, p := range dashboard.Panels {
		if p.Title == title && len(p.Targets) > 0 { // not a row
			return strings.NewReplacer("${deployment:regex}", "prod", "${lock:regex}", "background-leader", "$__range", "1m",
				"$__rate_interval", "1m", "$__interval", "1s").Replace(p.Targets[0].Expr)
		}
	}
	t.Fatalf("no panel %q", title)
	return ""
}

// relabeling returns the metric_relabel_configs that a comment in the file shows.
func relabeling(t *testing.T, path string) string {
	t.Helper()
	_, shown, found := strings.Cut(read(t, path), "#   metric_relabel_configs:\n")
	if !found {
		return ""
	}
	shown, _, _ = strings.Cut(shown, "#\n")
	return "  metric_relabel_configs:\n" + strings.ReplaceAll(shown, "#     ", "    ")
}

// replica is a replica with an elector and metrics.
type replica struct {
	address string
	stop    func()
}

func startReplica(t *testing.T, db *pgtest.DB) replica {
	t.Helper()
	registry := prometheus.NewRegistry()
	elector, err := leader.New(leader.Config{
		Pool: db.Pool(t), CheckInterval: time.Second, Name: "replica-1", Registerer: registry,
	})
	if err != nil {
		t.Fatal(err)
	}
	metrics := httptest.NewServer(promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	t.Cleanup(metrics.Close)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = elector.Run(ctx) })
	stop := func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return replica{metrics.Listener.Addr().String(), stop}
}

// setTrap creates a function and an operator that fit better than those of PostgreSQL, and write to the server's log.
func setTrap(t *testing.T, db *pgtest.DB) {
	t.Helper()
	if _, err := db.Connect(t).PgConn().Exec(t.Context(), `
		CREATE FUNCTION oideq(oid, int) RETURNS bool LANGUAGE plpgsql AS
			$$ BEGIN RAISE LOG 'trapped'; RETURN false; END $$;
		CREATE OPERATOR = (leftarg = oid, rightarg = int, function = oideq)`).ReadAll(); err != nil {
		t.Fatal(err)
	}
}

// jobOfAnotherTeam continues the list of jobs in sql_exporter.yml.
const jobOfAnotherTeam = `  - name: shop
    interval: 1s
    connections: [%q]
    queries: [{name: orders, help: Orders., values: [count], query: "SELECT 1.0 AS count"}]
`

// With another exporter, the main panels and the alert say the same as with leader-exporter: first one replica leads,
// then nobody.
func TestLongOtherExportersShowTheLeader(t *testing.T) {
	for name, startExporter := range map[string]func(t *testing.T, dsn string) (address string){
		"sql_exporter.yml": func(t *testing.T, dsn string) string {
			const shown = "postgres://leader-exporter@db.example.com/app?sslmode=verify-full"
			config := strings.NewReplacer(shown, dsn, "interval: 15s", "interval: 1s").Replace(read(t, "sql_exporter.yml"))
			config += fmt.Sprintf(jobOfAnotherTeam, dsn)
			return start(t, "LOGLEVEL=error", "prometheus-sql-exporter", "-config.file="+write(t, "sql_exporter.yml", config),
				"-web.listen-address=")
		},
		"postgres_exporter.yml": func(t *testing.T, dsn string) string {
			return start(t, "DATA_SOURCE_NAME="+dsn, pgexporter.Debian, "--disable-default-metrics",
				pgexporter.NoSettings(pgexporter.Debian), "--extend.query-path=postgres_exporter.yml", "--web.listen-address=")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := pgtest.On(t, pgtest.Cluster(t, pgserver.Options{}))
			setTrap(t, db)
			leading := startReplica(t, db)
			exporter := startExporter(t, db.DSN)
			config := fmt.Sprintf(`global: {scrape_interval: 1s, scrape_timeout: 1s}
scrape_configs:
- job_name: replicas
  static_configs: [{targets: ["%s"], labels: {deployment: prod}}]
- job_name: exporter
  static_configs: [{targets: ["%s"], labels: {deployment: prod}}]
%s`, leading.address, exporter, relabeling(t, name))
			p := monitoring{rig.Prometheus(t, write(t, "prometheus.yml", config), t.TempDir()).Address}

			labels := `datname:` + db.Name + ` deployment:prod .*lock:background-leader .*target:default`
			p.await(t, `leader_lock_up`, `target:default\] 1$`)
			p.await(t, `leader_lock_held`, labels+`\] 1$`)
			p.await(t, `leader_lock_holder_info`,
				`application_name:replica-1 client_addr:127.0.0.1 `+labels+` usename:postgres\] 1$`)
			p.await(t, panel(t, "Replicas say"), ` 1$`)
			p.await(t, panel(t, "Database says"), ` 1$`)
			p.await(t, panel(t, "Who led"), `holder:replica-1\] 1$`)
			p.await(t, panel(t, "Exporter"), `\] 1$`)
			p.await(t, missing(t), "")

			leading.stop()
			p.await(t, `leader_lock_held`, labels+`\] 0$`)
			p.await(t, `leader_lock_holder_info`, "")
			p.await(t, panel(t, "Database says"), ` 0$`)
			p.await(t, missing(t), `deployment:prod\] 1$`)

			p.await(t, `sql_orders or sql_exporter_last_scrape_failed{query="orders"}`, "")
			if strings.Contains(db.Server.Log(), "trapped") {
				t.Error("the statements run code of other roles")
			}
			if err := db.Server.Stop(pgserver.Immediate); err != nil {
				t.Fatal(err)
			}
			if name == "sql_exporter.yml" { // it repeats its last values
				p.await(t, `max(sql_exporter_last_scrape_failed)`, ` 1$`)
				return
			}
			p.await(t, `leader_lock_up == 1 or leader_lock_held`, "")
		})
	}
}

// This follows the comment at the top of the file, for a key whose halves both exceed an int4.
func TestLongOtherExporterShowsAServicesOwnLock(t *testing.T) {
	t.Parallel()
	db := pgtest.On(t, pgtest.Cluster(t, pgserver.Options{}))
	service := db.Connect(t)
	if _, err := service.Exec(t.Context(), "SELECT pg_advisory_lock(-42)"); err != nil {
		t.Fatal(err)
	}
	var classid, objid, objsubid string
	err := service.QueryRow(t.Context(),
		"SELECT classid::text, objid::text, objsubid::text FROM pg_locks WHERE locktype = 'advisory'",
	).Scan(&classid, &objid, &objsubid)
	if err != nil {
		t.Fatal(err)
	}

	queries := strings.NewReplacer("classid, 1886156915)", "classid, "+classid+")", "objid, 1)", "objid, "+objid+")",
		"objsubid, 2)", "objsubid, "+objsubid+")").Replace(read(t, "postgres_exporter.yml"))
	exporter := start(t, "DATA_SOURCE_NAME="+db.DSN, pgexporter.Debian, "--disable-default-metrics",
		pgexporter.NoSettings(pgexporter.Debian), "--extend.query-path="+write(t, "queries.yml", queries),
		"--web.listen-address=")
	config := fmt.Sprintf("global: {scrape_interval: 1s}\n"+
		"scrape_configs: [{job_name: exporter, static_configs: [{targets: [%q]}]}]", exporter)
	p := monitoring{rig.Prometheus(t, write(t, "prometheus.yml", config), t.TempDir()).Address}

	p.await(t, `leader_lock_held`, `\] 1$`)
	p.await(t, `leader_lock_holder_info`, `\] 1$`)
}
