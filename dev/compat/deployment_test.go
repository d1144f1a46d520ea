//go:build long

package compat_test

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// deployment has the URLs of an exporter, of the leader that it watches, of a standby in another database, and of the
// leader's monitoring.
type deployment struct{ exporter, replica, standby, prometheus, alertmanager string }

// withAddresses replaces the placeholders in a recorded command line.
func (d deployment) withAddresses(command string) string {
	return strings.NewReplacer("URL", d.exporter, "PROMETHEUS", d.prometheus, "ALERTMANAGER", d.alertmanager).
		Replace(command)
}

// deploy builds both commands, puts them and apidiff on the PATH, and starts them.
func deploy(t *testing.T) deployment {
	t.Helper()
	bin, db := rig.Commands(t), storedJobs(t, tables) // some metrics need a job that has succeeded
	tools, err := filepath.Abs(root + "/bin")
	must(t, err)
	if t.Failed() {
		t.FailNow()
	}
	t.Setenv("PATH", bin+":"+tools+":"+os.Getenv("PATH"))
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	t.Setenv("PLEXSPHERE_DSN", db.DSN)
	var d deployment
	d.replica, _ = serve(t, "plexsphere-demo", "replica", "--name=api", "--loop-interval=1s")
	d.exporter, _ = serveHistory(t, t.TempDir()+"/history")
	await(t, d.exporter+"/metrics", `\nleader_lock_led{.*} 1`)
	await(t, d.exporter+"/metrics", `\nleader_job_last_success_timestamp_seconds{`)
	await(t, d.replica+"/metrics", `\nplexsphere_background_loop_last_success_timestamp_seconds{.*} [1-9]`)
	d.standby = serveStandby(t)
	d.prometheus, d.alertmanager = serveMonitoring(t, d.replica)
	return d
}

// serveStandby starts a replica with a job that no leader has had, which one metric needs.
func serveStandby(t *testing.T) (url string) {
	t.Helper()
	db := pgtest.Database(t)
	_, err := db.Connect(t).Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)")
	must(t, err)
	url, _ = serve(t, "env", "PLEXSPHERE_DSN="+db.DSN, "plexsphere-demo", "replica")
	await(t, url+"/metrics", `\nplexsphere_background_loop_first_due_timestamp_seconds{`)
	return url
}

func serve(t *testing.T, args ...string) (url string, stop func()) {
	t.Helper()
	p := rig.Serve(t, exec.Command(args[0], args[1:]...))
	return "http://" + p.Address, p.Stop
}

func serveHistory(t *testing.T, path string) (url string, stop func()) {
	t.Helper()
	return serve(t, "leader-exporter", "--config.file=testdata/input/c.yml", "--history.path="+path, keepAll,
		"--poll.interval=100ms", "--poll.max-duty-cycle=1", "--web.enable-lifecycle", "--web.enable-pprof")
}

func get(t *testing.T, url string) string {
	t.Helper()
	response, err := http.Get(url)
	must(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	must(t, err)
	return string(body)
}

func await(t *testing.T, url, pattern string) {
	t.Helper()
	pgtest.Eventually(t, patience, pattern, func() (bool, string) {
		body := get(t, url)
		return regexp.MustCompile(pattern).MatchString(body), body
	})
}

// matches returns the first group of each match, sorted and without duplicates.
func matches(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// copyOfInput returns a folder with the files that the recorded commands read.
func copyOfInput(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	must(t, os.CopyFS(folder, os.DirFS("testdata/input")))
	return folder
}

func (d deployment) checkCommands(t *testing.T) {
	folder := copyOfInput(t)
	for _, command := range listed(t, "commands.txt") {
		if !isJobCommand(command) {
			run(t, folder, strings.Fields(d.withAddresses(command))...)
		}
	}
}

func (d deployment) checkRoutes(t *testing.T) {
	for _, route := range listed(t, "routes.txt") {
		method, path, _ := strings.Cut(route, " ")
		request, err := http.NewRequest(method, d.exporter+path, nil)
		must(t, err)
		response, err := (&http.Client{Timeout: patience}).Do(request)
		must(t, err)
		if response.Body.Close(); response.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", route, response.Status)
		}
	}
}

// checkNothingIsUnlisted keeps the two lists that people write complete.
func (d deployment) checkNothingIsUnlisted(t *testing.T) {
	used := read(t, baseline, "commands.txt") + read(t, baseline, "routes.txt")
	offered := matches(`^  (/\S+):$`, get(t, d.exporter+"/api/v1/openapi.yaml"))
	for _, program := range []string{"leader-exporter", "plexsphere-demo"} {
		help := run(t, ".", program, "--help")
		_, commands, _ := strings.Cut(help, "Commands:")
		for _, command := range matches(`^  ([a-z][a-z-]+) `, commands) {
			offered = append(offered, command)
			help += run(t, ".", program, command, "--help")
		}
		offered = append(offered, matches(`^  (?:-\w,|   ) (--[\w.-]+)`, help)...)
	}
	for _, name := range offered {
		if !regexp.MustCompile(" " + regexp.QuoteMeta(name) + `[\s=?]`).MatchString(used) {
			t.Errorf("add a line with %s to a list in dev/compat/testdata/baseline", name)
		}
	}
}
