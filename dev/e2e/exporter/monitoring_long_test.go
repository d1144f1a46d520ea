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

// timing says how the intervals of a test differ from those of the example files.
type timing struct {
	scrapeInterval string
	routes         []string // changes to Alertmanager's file, as for copyEdited
	rules          string   // a script that writes background-leader.rules.yaml
}

// startMonitoring is like timing.startMonitoring, with very short intervals.
func startMonitoring(t *testing.T, folder, exporter string, replicas ...string,
) (pages *syncbuf.Buffer, prometheus string) {
	t.Helper()
	return timing{
		scrapeInterval: "500ms",
		routes:         []string{"(30s|1m|5m)\n", "200ms\n"},
		rules: "leader-exporter rules --check-interval=1s --scrape-interval=500ms --evaluation-interval=500ms " +
			"> background-leader.rules.yaml",
	}.startMonitoring(t, folder, exporter, replicas...)
}

// startMonitoring edits the example files and starts their programs as "Get paged" says. It returns what the pager
// receives, and the address of Prometheus.
func (i timing) startMonitoring(t testing.TB, folder, exporter string, replicas ...string,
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
		append([]string{"http://127.0.0.1:9099", webhooks.URL}, i.routes...)...)
	alertmanager := rig.ServeReady(t, scriptIn(folder, "exec prometheus-"+commands[2], "--cluster.listen-address="))
	job, scraped := `  - job_name: plexsphere\n(    .*\n)+`, ""
	if len(replicas) > 0 {
		job, scraped = `api-1:8081.*api-3:8081`, strings.Join(replicas, `", "`)
	}
	copyEdited(t, folder, "deploy/prometheus/prometheus.yml", job, scraped, "15s", i.scrapeInterval,
		"leader-exporter:18861", exporter, "deployment: prod", "deployment: reports", "127.0.0.1:9093", alertmanager.Address)
	if out, err := scriptIn(folder, i.rules).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return pages, rig.ServeReady(t, scriptIn(folder, "exec "+commands[1])).Address
}

// copyEdited copies a file of the repository into the folder, and returns its new path. The changes are pairs of a
// pattern and its replacement.
func copyEdited(t testing.TB, folder, path string, changes ...string) string {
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
func serveScript(t testing.TB, folder, script string, flags ...string) *rig.Process {
	t.Helper()
	return rig.Serve(t, scriptIn(folder, script, flags...))
}

// scriptIn returns a command that runs the script in the folder. The script's last command gets all further arguments.
func scriptIn(folder, script string, flags ...string) *exec.Cmd {
	cmd := exec.Command("sh", append([]string{"-e", "-c", script + ` "$@"`, "sh"}, flags...)...)
	cmd.Dir = folder
	return cmd
}
