//go:build long

package compat_test

import (
	"archive/zip"
	"regexp"
	"strings"
	"testing"
)

// recordAPI writes the API of the packages that users can import to a file. apidiff writes a zip file with an entry
// for each package of the module.
func recordAPI(t *testing.T, file string) {
	t.Helper()
	whole := t.TempDir() + "/api"
	run(t, root, "apidiff", "-m", "-w", whole, module)
	packages, err := zip.OpenReader(whole)
	must(t, err)
	defer packages.Close()
	private := regexp.MustCompile(`^` + regexp.QuoteMeta(module) + `/(cmd|dashboards|examples|internal)\b`)
	var content strings.Builder
	public := zip.NewWriter(&content)
	for _, entry := range packages.File {
		if !private.MatchString(entry.Name) {
			must(t, public.Copy(entry))
		}
	}
	must(t, public.Close())
	write(t, file, content.String())
}

// checkAPI requires that apidiff finds no incompatible change.
func checkAPI(t *testing.T, today string) {
	for _, change := range lines(run(t, ".", "apidiff", "-m", "-incompatible", baseline+"/main.api", today+"/main.api")) {
		t.Error(change)
	}
}
