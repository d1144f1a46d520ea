package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// monitoring has the values of the variables in testdata/doctor.
type monitoring map[string]string

// startMonitoring runs the files in testdata/doctor, and returns what their pager gets. While isCut is true, the
// exporter and Alertmanager refuse to be read.
func startMonitoring(t *testing.T, isCut *atomic.Bool) (monitoring, *syncbuf.Buffer) {
	t.Helper()
	held := pgtest.Database(t)
	far := namesake(t, held)
	farStandby := pgtest.Standby(t, far.Server, pgserver.Options{})

	pages := new(syncbuf.Buffer)
	m := monitoring{
		"LEADER": serveGauge(t, "GAUGE 1"), "SECOND": serveGauge(t, "GAUGE 1"), "STANDBY": serveGauge(t, "GAUGE 0"),
		"DROPPED": serveGauge(t, "GAUGE 1"), "DOWN": freeAddress(t),
		"BALANCER": serveGauge(t, "GAUGE 1", "GAUGE 0"),
		"CACHE":    serveGauge(t, "GAUGE 1\nGAUGE_clock_timestamp_seconds 1e9"),
		"RELAY":    serveGauge(t, "GAUGE{instance=\"a\"} 1\nGAUGE{instance=\"b\"} 0\npush_time_seconds 1"),
		"OTEL":     serveHandler(t, serveAsCollector),
		"PAGER":    serveHandler(t, func(_ http.ResponseWriter, r *http.Request) { io.Copy(pages, r.Body) }),
		"HELD":     heldBy(t, "api-1", held), "FREE": pgtest.Database(t).DSN, "RULES": quickPages(t),
		"BILLING": heldBy(t, "billing-1", pgtest.Database(t)),
		"FAR":     heldBy(t, "far-1", far), "HOT_STANDBY": farStandby.DSN(far.Name),
	}

	gate := func(address string) string {
		return serveHandler(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Header.Get("Authorization") != "":
				t.Errorf("%s gets a login", r.URL)
			case isCut.Load() && r.Method == http.MethodGet:
				w.WriteHeader(http.StatusBadGateway)
			default:
				forward(w, r, address)
			}
		})
	}

	// In this process, the race detector would make the exporters miss scrapes of one second on a busy machine.
	program := rig.Commands(t) + "/leader-exporter"
	serve := func(file string) (address string) {
		return rig.Serve(t, exec.Command(program, "--config.file="+saveYAML(t, m.read(t, file)),
			"--poll.interval=500ms", "--poll.max-duty-cycle=1")).Address
	}
	m["EXPORTER"] = gate(serve("exporter.yml"))
	m["ANOTHER_EXPORTER"] = serve("another-exporter.yml")
	m["OWN_RULES"] = saveYAML(t, m.read(t, "rules.yml"))
	m["MANAGER"] = rig.Alertmanager(t, m.read(t, "alertmanager.yml")).Address
	m["GATE"] = gate(m["MANAGER"])
	m["PROMETHEUS"] = startPrometheus(t, m.read(t, "prometheus.yml"))

	return m, pages
}

// namesake returns a database of the same name on a server of its own.
func namesake(t *testing.T, db *pgtest.DB) *pgtest.DB {
	t.Helper()
	server := pgtest.UnrelatedCluster(t)
	if err := server.Exec(t.Context(), "postgres", "CREATE DATABASE "+pgx.Identifier{db.Name}.Sanitize()); err != nil {
		t.Fatal(err)
	}

	return &pgtest.DB{Name: db.Name, DSN: server.DSN(db.Name), Server: server}
}

// heldBy lets a session with this name hold the lock 42, and 45 in shared mode.
func heldBy(t *testing.T, name string, db *pgtest.DB) (dsn string) {
	t.Helper()
	const lock = "SELECT set_config('application_name', $1, false), pg_advisory_lock(42), pg_advisory_lock_shared(45)"
	if _, err := db.Connect(t).Exec(t.Context(), lock, name); err != nil {
		t.Fatal(err)
	}

	return db.DSN
}

func (m monitoring) expand(text string) string {
	return os.Expand(text, func(name string) string { return m[name] })
}

func (m monitoring) read(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile("testdata/doctor/" + name)
	if err != nil {
		t.Fatal(err)
	}

	return m.expand(string(content))
}

// quickPages returns a file with pages that fire within seconds. They have the labels that the chart gives them.
func quickPages(t *testing.T) string {
	t.Helper()
	type groups []struct {
		Name  string
		Rules []map[string]any
	}

	manifests, err := os.ReadFile("../../deploy/kubernetes/prometheus-operator.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var chart struct{ Spec struct{ Groups groups } }
	for decoder := yaml.NewDecoder(strings.NewReader(string(manifests))); chart.Spec.Groups == nil; {
		if err := decoder.Decode(&chart); err != nil {
			t.Fatal(err)
		}
	}

	var file struct{ Groups groups }
	text, err := alerts.Rules(alerts.Params{
		CheckInterval: 100 * time.Millisecond, ScrapeInterval: time.Second, EvaluationInterval: time.Second,
		Selector: `deployment!="unselected"`,
	})
	if err := errors.Join(err, yaml.Unmarshal(text, &file)); err != nil {
		t.Fatal(err)
	}

	file.Groups = file.Groups[:1]
	for i, rule := range file.Groups[0].Rules {
		rule["labels"] = chart.Spec.Groups[0].Rules[i]["labels"]
	}

	if text, err = yaml.Marshal(file); err != nil {
		t.Fatal(err)
	}

	return saveYAML(t, string(text))
}

// startPrometheus returns the address of a Prometheus that soon repeats the alerts that it could not send.
func startPrometheus(tb testing.TB, config string) string {
	tb.Helper()
	return rig.ServeReady(tb, exec.Command("prometheus", "--config.file="+saveYAML(tb, config),
		"--storage.tsdb.path="+tb.TempDir(), "--rules.alert.resend-delay=1s")).Address
}

func saveYAML(tb testing.TB, content string) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "file.yml")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		tb.Fatal(err)
	}

	return path
}

func serveHandler(tb testing.TB, handler http.HandlerFunc) (address string) {
	server := httptest.NewServer(handler)
	tb.Cleanup(server.Close)

	return server.Listener.Addr().String()
}

// serveGauge is a replica that publishes only the gauge. It serves the pages in turn.
func serveGauge(tb testing.TB, pages ...string) (address string) {
	var scrapes atomic.Int32
	return serveHandler(tb, func(w http.ResponseWriter, _ *http.Request) {
		page := "# TYPE GAUGE gauge\n" + pages[int(scrapes.Add(1))%len(pages)]
		fmt.Fprintln(w, strings.ReplaceAll(page, "GAUGE", "plexsphere_background_leader"))
	})
}

// serveAsCollector serves gauges as OpenTelemetry's Collector 0.165 does: pushed ones with and without send_timestamps,
// and ones that it has scraped.
func serveAsCollector(w http.ResponseWriter, _ *http.Request) {
	const gauge, labels = "plexsphere_background_leader", `{deployment=%[1]q,job=%[1]q,instance="%[2]d"} `

	fmt.Fprintln(w, "# TYPE", gauge, "gauge")
	for leads := range 2 {
		fmt.Fprintf(w, gauge+labels+"%[2]d\n", "otel-default", leads)
		fmt.Fprintf(w, gauge+labels+"%[2]d %[3]d\n", "otel-stamped", leads, time.Now().UnixMilli()-int64(leads))
		fmt.Fprintf(w, gauge+labels+"%[2]d\n", "otel-scraped", leads)
	}
	for instance := range 2 {
		fmt.Fprintf(w, "up"+labels+"1\n", "otel-scraped", instance)
	}
}

// awaitDoctor runs doctor until it exits with this code, and its output matches the pattern. It never accepts a secret
// or a control character. It returns the match and its groups.
func awaitDoctor(t *testing.T, flags string, code int, pattern string) (match []string) {
	t.Helper()
	ticker := time.NewTicker(time.Second) // leaves the processors to the servers
	defer ticker.Stop()

	fact := fmt.Sprintf("doctor %s exits with %d: %s", flags, code, pattern)
	pgtest.Eventually(t, 2*patience, fact, func() (bool, string) {
		var out strings.Builder
		got := run(t.Context(), strings.Fields("doctor "+flags), &out, &out)
		if regexp.MustCompile("s3cret|[\x1b\u009b]").MatchString(out.String()) {
			t.Fatalf("doctor %s prints %q", flags, &out)
		}

		match = regexp.MustCompile("(?s)" + pattern).FindStringSubmatch(out.String())
		holds := got == code && match != nil
		if !holds {
			<-ticker.C
		}

		return holds, fmt.Sprintf("exit code %d:\n%s", got, &out)
	})

	return match
}
