//go:build long

package compat_test

import (
	"archive/zip"
	"path/filepath"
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

// recordedAPI returns the folder of the newest release. Only that one has a record of the Go API, which covers the
// older releases: it was made after the comparison with its predecessor had passed.
func recordedAPI(t *testing.T) (release string) {
	t.Helper()
	records := glob(t, "testdata/releases/*/main.api")
	if len(records) > 1 {
		t.Fatalf("want only the newest record of the API, got %q", records)
	}

	return filepath.Dir(records[0])
}

// checkAPI requires that apidiff finds no incompatible change.
func checkAPI(t *testing.T, release, today string) {
	changes := func(before, after string) []string {
		return lines(run(t, ".", "apidiff", "-m", "-incompatible", before, after))
	}

	for _, file := range []string{"/main.api", "/plugin.api"} {
		for _, change := range changes(release+file, today+file) {
			t.Error(change)
		}
	}

	if len(changes(release+"/main.api", today+"/plugin.api")) == 0 {
		t.Error("apidiff finds no difference between two unrelated modules")
	}
}
