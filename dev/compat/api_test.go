//go:build long

package compat_test

import (
	"archive/zip"
	"os"
	"slices"
	"strings"
	"testing"
)

// recordAPI writes the API of the packages below an import path to a file. apidiff writes a zip file with an entry for
// each package. Most of it describes internal packages, which the record leaves out.
func recordAPI(t *testing.T, folder, importPath, file string) {
	t.Helper()
	whole := t.TempDir() + "/api"
	run(t, folder, "apidiff", "-m", "-w", whole, importPath)
	packages, err := zip.OpenReader(whole)
	must(t, err)
	defer packages.Close()
	var content strings.Builder
	public := zip.NewWriter(&content)
	for _, entry := range packages.File {
		if !strings.Contains(entry.Name, "/internal/") && !strings.Contains(entry.Name, "/examples/") {
			must(t, public.Copy(entry))
		}
	}
	must(t, public.Close())
	write(t, file, content.String())
}

// checkAPI requires that apidiff finds exactly the conflicts of the release.
func checkAPI(t *testing.T, release, today string) {
	listed, _ := os.ReadFile(release + "/conflicts.txt") // optional
	conflicts := lines(string(listed))
	for file, folder := range map[string]string{"/main.api": "./", "/plugin.api": "./grafana-plugin/"} {
		for _, change := range lines(run(t, ".", "apidiff", "-m", "-incompatible", release+file, today+file)) {
			change = strings.Replace(change, "- ./", folder, 1)
			if i := slices.Index(conflicts, strings.Fields(change)[0]); i >= 0 {
				conflicts = slices.Delete(conflicts, i, i+1)
			} else {
				t.Error(change)
			}
		}
	}
	if len(conflicts) > 0 {
		t.Errorf("apidiff misses the known conflicts %q", conflicts)
	}
}
