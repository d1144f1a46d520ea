package plugin_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/grafana/grafana-plugin-sdk-go/backend"
)

// screen is a script that draws the plugin's dashboard in Chromium.
type screen struct {
	queries map[string]struct{ QueryType, Stat string } // by the title of the panel

	mu      sync.Mutex
	answers *json.Encoder // guarded by mu
	printed *json.Decoder // guarded by mu
}

// sharedScreen starts one script for all tests, because that takes seconds. It ends when this process closes its input.
//
//nolint:gochecknoglobals // all tests share it
var sharedScreen = sync.OnceValues(func() (*screen, error) {
	node := exec.CommandContext(context.Background(), "node", "../../screens/plugin.mjs")
	node.Stderr = os.Stderr
	in, inErr := node.StdinPipe()
	out, outErr := node.StdoutPipe()
	if err := errors.Join(inErr, outErr, node.Start()); err != nil {
		return nil, err
	}
	s := &screen{answers: json.NewEncoder(in), printed: json.NewDecoder(out)}
	return s, s.printed.Decode(&s.queries)
})

// openDashboard returns a function that refreshes the plugin's dashboard for some databases. Its result has the words
// and colours of each panel, as Grafana's components draw them.
func openDashboard(t *testing.T, url string, databases ...string) (refresh func() map[string]string) {
	t.Helper()
	s, err := sharedScreen()
	if err != nil {
		t.Fatalf("%v; make test-plugin installs Chromium and the Node.js modules", err)
	}
	d := instance(t, backend.DataSourceInstanceSettings{URL: url})
	return func() (shown map[string]string) {
		answers := make(map[string]backend.DataResponse)
		for title, q := range s.queries {
			query, _ := json.Marshal(map[string]any{"stat": q.Stat, "databases": databases})
			answers[title] = ask(t, d, q.QueryType, string(query), recent())
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if err := errors.Join(s.answers.Encode(answers), s.printed.Decode(&shown)); err != nil {
			t.Fatal(err)
		}
		return shown
	}
}

// The exporter sees only the lock. So a leader without the lock looks like a gap, overdue work looks healthy, and an
// overlap shows only if both sessions hold the lock.
func TestDashboardInEachState(t *testing.T) {
	t.Parallel()
	database := newDatabase(t)
	p := startExporter(t, dsn(database), "127.0.0.1:0")
	refresh := openDashboard(t, p.url, database)
	expect := func(state, want string) {
		t.Helper()
		eventually(t, func() (bool, any) {
			shown := refresh()
			got := strings.Join([]string{
				shown["Leader"], shown["Who leads"], shown["Leaders over time"], shown["Leaders now"],
				shown["Sessions that hold the lock"],
			}, " | ")
			return got == want, state + ": " + got
		})
	}

	release := acquireLock(t, database, "api/a")
	expect("healthy, or work overdue", "a (green) | yes (green), held by a | a (blue) | 1 (green) | 1 (plain)")
	release()
	expect("gap, or leader without the lock",
		"no leader (red) | no (red), unheld | no leader (red) | 0 (red) | 0 (red)")

	release = acquireLock(t, database, "psql")
	expect("psql as holder", "no leader (red) | no (red), held by psql, which does not lead (no_replica) | "+
		"no leader (red) | 0 (red) | 1 (plain)")
	release()
	p.await(t, "")

	acquireWith(t, "pg_try_advisory_lock_shared", database, "api/a")
	acquireWith(t, "pg_try_advisory_lock_shared", database, "api/b")
	expect("overlap", "several holders (red) | no (red), multiple | several holders (red) | 0 (red) | 2 (red)")

	if out, err := psql("postgres", "DROP DATABASE "+database+" WITH (FORCE)"); err != nil {
		t.Fatal(err, out)
	}
	expect("database down",
		"unknown (grey) | unknown (grey), unknown | unknown (grey) | unknown (grey) | unknown (grey)")
}

func TestDashboardIsNotHealthyWhileTheExporterDoesNotAnswer(t *testing.T) {
	t.Parallel()
	database := databaseWithJobs(t)
	acquireLock(t, database, "api/a")
	p := startExporter(t, dsn(database), "127.0.0.1:0")
	refresh := openDashboard(t, p.url, database)
	eventually(t, func() (bool, any) {
		shown := refresh()
		return strings.Contains(shown["Jobs"], "007: ok (green)"), shown
	})

	p.stop()

	const tile, other = "unknown (grey)", "No data"
	want := map[string]string{
		"Leader": tile, "Leaders now": tile, "Sessions that hold the lock": tile, "Heartbeat age": "unknown (plain)",
		"Who leads": other, "Leaders over time": other, "Jobs": other, "Terms": other,
		"Changes":   "", // its row "disconnected" arrives through Grafana Live
		"illegible": "",
	}
	if diff := cmp.Diff(want, refresh()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestDashboardIsNotGreenForAnUnverifiedHolder(t *testing.T) {
	t.Parallel()
	database := newDatabase(t)
	if out, err := psql(database, "CREATE ROLE "+database+" LOGIN"); err != nil {
		t.Fatal(err, out)
	}
	acquireLock(t, database, "api/a")
	p := startExporter(t, strings.Replace(dsn(database), "postgres@", database+"@", 1), "127.0.0.1:0")
	refresh := openDashboard(t, p.url, database)
	d := instance(t, backend.DataSourceInstanceSettings{URL: p.url})
	eventually(t, func() (bool, any) {
		shown := refresh()
		got := strings.Join([]string{shown["Leader"], shown["Who leads"], shown["Leaders now"]}, " | ")
		return got == "a (unverified) (orange) | yes (plain), held by a (unverified without pg_read_all_stats) | "+
			"1, unverified (orange)", got
	})
	eventually(t, func() (bool, any) {
		_, message := health(t, d)
		got := fmt.Sprint(message, ask(t, d, "current", `{}`, recent()).Frames[0].Meta.Notices)
		const notice = "Unverified holders: 1. Grant pg_read_all_stats or pg_monitor to the exporter's role."
		return strings.Count(got, notice) == 2, got
	})
}

// "make pictures" saves this screen for the README.
func TestDashboardCutsNoNames(t *testing.T) {
	url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeFile(w, r, "testdata/screen.json")
	}))
	shown := openDashboard(t, url, "shop", "billing", "plexsphere")()
	isCut := regexp.MustCompile(`(Leader|Who leads|Jobs|Terms): `).MatchString(shown["illegible"])
	if isCut || !strings.Contains(shown["Jobs"], "sse-signing-key-rotation: ok") {
		t.Errorf("the dashboard shows %q", shown)
	}
}
