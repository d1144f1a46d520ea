//go:build long

package exporter_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// An operator who does not know the key follows the README, with a role that has no rights.
func TestLongServiceWithAnotherLibraryGetsFromLocksToAPage(t *testing.T) {
	server, folder := pgtest.Cluster(t, pgserver.Options{}), t.TempDir()
	if err := server.Exec(t.Context(), "postgres", "CREATE ROLE plain LOGIN"); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(folder, os.DirFS("testdata/service")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", rig.Commands(t)+":"+os.Getenv("PATH"))
	t.Setenv("LEADER_EXPORTER_DSN", strings.Replace(server.DSN("postgres"), "postgres@", "plain@", 1))
	shell := func(script string) *exec.Cmd {
		cmd := exec.Command("sh", "-e", "-c", script)
		cmd.Dir = folder
		return cmd
	}
	await := func(script, pattern string) (match []string) {
		t.Helper()
		pgtest.Eventually(t, patience, script+" prints "+pattern, func() (bool, string) {
			out, _ := shell(script).CombinedOutput()
			match = regexp.MustCompile(pattern).FindStringSubmatch(string(out))
			return match != nil, string(out)
		})
		return match
	}
	if out, err := shell("npm ci --prefer-offline --loglevel=error").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	replica := func(name string) *rig.Process {
		return rig.Start(t, shell("DATABASE_URL='"+server.DSN("postgres")+"' PGAPPNAME="+name+" exec node service.js"))
	}

	first := replica("reports-1")
	await("leader-exporter locks", " reports-1 ")
	second := replica("reports-2")
	await("leader-exporter check", `(?s) unheld .*"leader-exporter locks"`)
	pasted := await("leader-exporter locks", `(?s) no +\d+ +reports-1 [^\n]* 1\n.*\n(  export [^\n]*\n)`)[1]
	await(pasted+"leader-exporter locks", ` yes +\d+ +reports-1 `)
	await(pasted+"leader-exporter check && echo success", `(?s) held +\d+ +reports-1 .*success`)

	// The script passes on the flag that rig.Serve adds.
	serve := func(script string, flags ...string) *rig.Process {
		cmd := shell(script + ` "$@"`)
		cmd.Args = append(append(cmd.Args, "sh"), flags...)
		return rig.Serve(t, cmd)
	}
	watcher := serve(pasted+"exec leader-exporter", "--poll.interval=100ms")
	pages, prometheus := startMonitoring(t, folder, watcher.Address, serve)
	scraped := "curl -s http://" + prometheus + "/api/v1/query -d query="
	await(scraped+"leader_lock_holder_info", "reports-1")
	first.Stop()
	await(pasted+"leader-exporter check && echo success", `(?s) held +\d+ +reports-2 .*success`)
	await(scraped+"leader_lock_holder_info", "reports-2")
	if pages.String() != "" {
		t.Fatalf("a page while a replica leads:\n%s", pages)
	}

	second.Stop()
	page := regexp.MustCompile(`"status":"firing","labels":{"alertname":"BackgroundLeaderMissing"[^}]*` +
		`"deployment":"reports".*no leader has been seen for deployment reports`)
	pgtest.Eventually(t, 2*patience, "a page names the service", func() (bool, string) {
		return page.MatchString(pages.String()), pages.String()
	})
}

// startMonitoring edits the example files and starts their programs as the README says, but with shorter intervals. It
// returns what the pager receives, and the address of Prometheus.
func startMonitoring(t *testing.T, folder, exporter string, serve func(string, ...string) *rig.Process,
) (pages *syncbuf.Buffer, prometheus string) {
	t.Helper()
	pages = new(syncbuf.Buffer)
	webhooks := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/pager" {
			_, _ = io.Copy(pages, r.Body)
		}
	}))
	t.Cleanup(webhooks.Close)
	edit := func(path string, changes ...string) {
		content, err := os.ReadFile(filepath.Join(manual.Root(t), path))
		for i := 0; i < len(changes); i += 2 {
			pattern := regexp.MustCompile(changes[i])
			if !pattern.Match(content) {
				t.Fatalf("%s has no %s: %v", path, pattern, err)
			}
			content = pattern.ReplaceAll(content, []byte(changes[i+1]))
		}
		if err := os.WriteFile(filepath.Join(folder, filepath.Base(path)), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	commands := regexp.MustCompile(`(prometheus .*) &\n *(alertmanager .*) &`).
		FindStringSubmatch(manual.Block(t, "sh", "alertmanager --config.file"))

	edit("alerts/alertmanager.example.yml", "http://127.0.0.1:9099", webhooks.URL, "(30s|5m)\n", "200ms\n")
	alertmanager := serve("exec prometheus-"+commands[2], "--cluster.listen-address=")
	edit("deploy/prometheus/prometheus.yml", `  - job_name: plexsphere\n(    .*\n)+`, "", "15s", "500ms",
		"leader-exporter:18861", exporter, "deployment: prod", "deployment: reports", "127.0.0.1:9093", alertmanager.Address)
	rules, err := exec.CommandContext(t.Context(), "leader-exporter", "rules", "--check-interval=500ms",
		"--scrape-interval=500ms", "--evaluation-interval=500ms").Output()
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, "background-leader.rules.yaml"), rules, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return pages, serve("exec " + commands[1]).Address
}
