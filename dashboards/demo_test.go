package dashboards_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
)

// Tests have no Docker, so a stand-in prints its arguments. Like any Go program, it ends if that hits a closed pipe.
// Otherwise, it saves them as its last call. Once its daemon has stopped, each call fails.
const standInForDocker = `#!/bin/sh
if [ -e "$0.stopped" ]; then
	echo "cannot connect to the daemon" >&2
	exit 1
fi
echo "$@" && echo "$@" >"$0.called"
`

// withGrafana runs the script of "make demo-grafana".
func withGrafana(t *testing.T, seconds string, health http.HandlerFunc) (output string, err error) {
	t.Helper()
	script, _ := newGrafanaScript(t, seconds, health)
	out, err := script.CombinedOutput()
	return string(out), err
}

// newGrafanaScript returns that script, and the file with the last call of Docker.
func newGrafanaScript(t *testing.T, seconds string, health http.HandlerFunc) (script *exec.Cmd, called string) {
	t.Helper()
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "docker"), []byte(standInForDocker), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	routes := http.NewServeMux()
	routes.Handle("GET /api/health", health)
	grafana := httptest.NewServer(routes)
	t.Cleanup(grafana.Close)

	script = exec.Command("../dev/tools/with-grafana.sh", grafana.URL, seconds, "echo", "the demo runs")
	return script, filepath.Join(bin, "docker.called")
}

func TestDemoWaitsForGrafanaAndLinksToEachDashboard(t *testing.T) {
	var requests atomic.Int32
	out, err := withGrafana(t, "90", func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	if err != nil || requests.Load() < 2 || !regexp.MustCompile(`(?s) up .*the demo runs.* down `).MatchString(out) {
		t.Errorf("%v after %d requests:\n%s", err, requests.Load(), out)
	}

	uid := regexp.MustCompile(`\buid"?: ["'](plexsphere-leader[\w-]+)`)
	for _, path := range []string{"deployment.json", "fleet.json", "../grafana-plugin/scripts/dashboard.mjs"} {
		source, err := os.ReadFile(path)
		match := uid.FindSubmatch(source)
		if len(match) != 2 || !strings.Contains(out, "/d/"+string(match[1])+"?") {
			t.Errorf("no link to %s: %q, %v\n%s", path, match, err, out)
		}
	}
}

func TestDemoFailsWithTheLogOfAGrafanaThatDoesNotAnswer(t *testing.T) {
	out, err := withGrafana(t, "0", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	if err == nil || strings.Contains(out, "the demo runs") || strings.Contains(out, "/d/") ||
		!regexp.MustCompile(`(?s) logs .*did not answer.* down `).MatchString(out) {
		t.Errorf("%v:\n%s", err, out)
	}
}

// The reader goes away while the script waits for Grafana.
func TestDemoRemovesGrafanaWithoutAReader(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	script, called := newGrafanaScript(t, "90", func(http.ResponseWriter, *http.Request) { reader.Close() })
	script.Stdout, script.Stderr = writer, writer

	ended := script.Run()
	if call, err := os.ReadFile(called); err != nil || !strings.Contains(string(call), " down ") {
		t.Errorf("the script ended with %v, and its last call of Docker was %q, %v", ended, call, err)
	}
}

// Docker's daemon stops while the demo runs, and the demo itself succeeds.
func TestDemoFailsIfItCannotRemoveGrafana(t *testing.T) {
	script, called := newGrafanaScript(t, "90", func(http.ResponseWriter, *http.Request) {})
	stopped := filepath.Join(filepath.Dir(called), "docker.stopped")
	script.Args = append(script.Args[:3], "touch", stopped) // in place of the demo

	out, err := script.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "cannot connect to the daemon") {
		t.Errorf("got %v, want a failure with Docker's error:\n%s", err, out)
	}
}
