//go:build long

package exporter_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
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

	watcher := serveScript(t, folder, pasted+"exec leader-exporter", "--poll.interval=100ms")
	pages, prometheus := startMonitoring(t, folder, watcher.Address)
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
