//go:build long

package compat_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const shippedFiles = `^((?:alerts|api|dashboards|deploy)/.*\.(?:ya?ml|json|alloy)|deploy/.*\.md|` +
	`docs/runbooks/.*|examples/.*\.py)$`

// record writes what the checkout offers into a new folder.
func record(t *testing.T, d deployment) (folder string) {
	t.Helper()
	folder = t.TempDir()
	var files string
	for _, name := range lines(run(t, root, "git", "ls-files", "--cached", "--others", "--exclude-standard")) {
		if _, err := os.Stat(filepath.Join(root, name)); err == nil && !strings.Contains(name, "/testdata/") &&
			!strings.Contains(name, "/templates/") {
			files += name + "\n"
		}
	}
	metrics := get(t, d.exporter+"/metrics") + get(t, d.replica+"/metrics") + get(t, d.standby+"/metrics")
	for name, list := range map[string][]string{
		"metrics.txt": matches(`^# TYPE (.*)`, metrics),
		"alerts.txt":  matches(`- (?:alert|record): "?([\w:]+)`, run(t, ".", "leader-exporter", "rules")),
		"files.txt":   matches(shippedFiles, files),
	} {
		write(t, filepath.Join(folder, name), strings.Join(list, "\n")+"\n")
	}
	write(t, folder+"/rules.yaml", run(t, ".", "leader-exporter", "rules"))
	for _, name := range matches(`^(examples/.*\.go)$`, files) {
		write(t, filepath.Join(folder, name), read(t, root, name))
	}
	// A package can have the name of an example program, so its examples get a folder of their own.
	for _, name := range matches(`^(.*[/_]example(?:_\w+)?_test\.go)$`, files) {
		// A user's module cannot import the test servers.
		if source := read(t, root, name); !strings.HasPrefix(name, "dev/") && !strings.Contains(source, "/internal/") {
			write(t, filepath.Join(folder, "examples", "packages", name), source)
		}
	}
	tables := matches("(?s)```sql\n(.*?)```", read(t, root, "examples/README.md"))
	write(t, folder+"/examples/schema.sql", strings.Join(tables, ""))
	recordAPI(t, folder+"/main.api")
	return folder
}
