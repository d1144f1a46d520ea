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
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// startMonitoring edits the example files and starts their programs as Install says, but with shorter intervals. It
// returns what the pager receives, and the address of Prometheus.
func startMonitoring(t *testing.T, folder, exporter string, replicas ...string,
) (pages *syncbuf.Buffer, prometheus string) {
	t.Helper()
	pages = new(syncbuf.Buffer)
	webhooks := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/pager" {
			_, _ = io.Copy(pages, r.Body)
		}
	}))
	t.Cleanup(webhooks.Close)
	commands := regexp.MustCompile(`(prometheus .*) &\n *(alertmanager .*) &`).
		FindStringSubmatch(manual.Block(t, "sh", "alertmanager --config.file"))

	copyEdited(t, folder, "alerts/alertmanager.example.yml",
		"http://127.0.0.1:9099", webhooks.URL, "(30s|5m)\n", "200ms\n")
	alertmanager := rig.ServeReady(t, scriptIn(folder, "exec prometheus-"+commands[2], "--cluster.listen-address="))
	job, scraped := `  - job_name: plexsphere\n(    .*\n)+`, ""
	if len(replicas) > 0 {
		job, scraped = `api-1:9090.*api-3:9090`, strings.Join(replicas, `", "`)
	}
	copyEdited(t, folder, "deploy/prometheus/prometheus.yml", job, scraped, "15s", "500ms",
		"leader-exporter:18861", exporter, "deployment: prod", "deployment: reports", "127.0.0.1:9093", alertmanager.Address)
	rules, err := exec.CommandContext(t.Context(), "leader-exporter", "rules", "--check-interval=1s",
		"--scrape-interval=500ms", "--evaluation-interval=500ms").Output()
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, "background-leader.rules.yaml"), rules, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return pages, rig.ServeReady(t, scriptIn(folder, "exec "+commands[1])).Address
}

// copyEdited copies a file of the repository into the folder, and returns its new path. The changes are pairs of a
// pattern and its replacement.
func copyEdited(t *testing.T, folder, path string, changes ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(manual.Root(t), path))
	for i := 0; i < len(changes); i += 2 {
		pattern := regexp.MustCompile(changes[i])
		if !pattern.Match(content) {
			t.Fatalf("%s has no %s: %v", path, pattern, err)
		}
		content = pattern.ReplaceAll(content, []byte(changes[i+1]))
	}
	copied := filepath.Join(folder, filepath.Base(path))
	must(t, os.WriteFile(copied, content, 0o600))
	return copied
}

// serveScript runs a script in the folder. Its last command gets the flags, and the one that rig.Serve adds.
func serveScript(t *testing.T, folder, script string, flags ...string) *rig.Process {
	t.Helper()
	return rig.Serve(t, scriptIn(folder, script, flags...))
}

// scriptIn returns a command that runs the script in the folder. The script's last command gets all further arguments.
func scriptIn(folder, script string, flags ...string) *exec.Cmd {
	cmd := exec.Command("sh", append([]string{"-e", "-c", script + ` "$@"`, "sh"}, flags...)...)
	cmd.Dir = folder
	return cmd
}
