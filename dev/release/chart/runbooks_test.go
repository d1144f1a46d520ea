package chart_test

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// Each runbook that asks a database also says how to do that in Kubernetes, or links to the page that does. What
// follows "kubectl exec" runs here with the files and the environment of the chart's container.
func TestCommandsOfRunbooksWorkInThePod(t *testing.T) {
	t.Parallel()
	program, watched, other := buildExporter(t), pgtest.Database(t), pgtest.Database(t)
	c := newContainer(t, decode(t, render(t, "--set=history.size=1Gi")),
		map[string]map[string]string{"leader-exporter": {"dsn": watched.DSN}})
	c.start(t, program)
	c.await(t, http.DefaultClient, c.probes+"/-/ready", "leader-exporter is")
	for name, db := range map[string]*pgtest.DB{"in-watched": watched, "in-other": other} {
		lock := "SET application_name = '" + name + "'; SELECT pg_advisory_lock(1886156915, 1)"
		if _, err := db.Connect(t).Exec(t.Context(), lock); err != nil {
			t.Fatal(err)
		}
	}
	files, err := filepath.Glob("../../../docs/runbooks/*.md")
	if err != nil {
		t.Fatal(err)
	}
	inPod := regexp.MustCompile(`(echo .*\|\s+)?kubectl -n YOUR-EXPORTER-NAMESPACE exec (?:-i )?` +
		`deploy/leader-exporter -- (?:\\\n +)?` + "/usr/bin/leader-exporter( [^`\n]+)")
	page, _ := manual.Page(t, "check --config.file=/dev/stdin")
	root := manual.Root(t)
	link := filepath.Base(page) + "#ask-a-database-from-the-pod"
	for _, file := range append(files, filepath.Join(root, page), filepath.Join(root, "docs", "troubleshooting.md")) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		found := inPod.FindStringSubmatch(string(text))
		if found == nil {
			if strings.Contains(string(text), "LEADER_EXPORTER_DSN=") && !strings.Contains(string(text), link) {
				t.Errorf("%s has no command for Kubernetes", file)
			}
			continue
		}
		want := "in-watched"
		variants := []string{found[2]}
		if found[1] != "" { // The page says to write locks instead of check, and the runbooks rely on that.
			want = "in-other"
			variants = append(variants, strings.Replace(found[2], "check", "locks", 1))
		}
		for _, arguments := range variants {
			script := strings.ReplaceAll(found[1], "YOUR-CONNECTION-STRING", other.DSN) + program + arguments
			command := exec.CommandContext(t.Context(), "sh", "-c", script)
			command.Env = c.command(t, program).Env
			if out, err := command.CombinedOutput(); !strings.Contains(string(out), want) {
				t.Errorf("%s: %s does not name %s: %v\n%s", file, script, want, err, out)
			}
		}
	}
}
