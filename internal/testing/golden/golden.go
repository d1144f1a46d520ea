// Package golden compares test results with files in testdata.
package golden

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

// update is set by "make generate" and "make golden".
//
//nolint:gochecknoglobals // a flag lives in package scope
var update = flag.Bool("update", false, "rewrite the golden files instead of comparing with them")

// Require fails the test unless got equals the file testdata/name of the tested package.
func Require(tb testing.TB, name, got string) {
	tb.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.MkdirAll("testdata", 0o755); err != nil {
			tb.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			tb.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		advice := `it is generated, so edit only its source, and run "make generate"`
		if filepath.IsLocal(name) {
			advice = `to accept the change, run "make golden"`
		}
		tb.Errorf("%s differs (-want +got); %s\n%s", path, advice, diff)
	}
}

// RequireSection is like [Require] for one section of a file. The section is between a comment line with "begin" and
// its name and a comment line with "end" and its name. The rest of the file is written by hand.
func RequireSection(tb testing.TB, name, section, got string) {
	tb.Helper()
	content, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		tb.Fatal(err)
	}
	lines := regexp.MustCompile(`(?ms)^[^\n]* begin ` + section + `\b[^\n]*\n(.*?)^[^\n]* end ` + section + `\b`)
	at := lines.FindSubmatchIndex(content)
	if at == nil {
		tb.Fatalf("%s has no section %q", name, section)
	}
	Require(tb, name, string(content[:at[2]])+got+string(content[at[3]:]))
}

// RequireInManual is [RequireSection] for the page of the manual that has the section.
func RequireInManual(tb testing.TB, section, got string) {
	tb.Helper()
	page, _ := manual.Page(tb, "<!-- begin "+section)
	testdata, _ := filepath.Abs("testdata") // Page has found the working directory
	name, err := filepath.Rel(testdata, filepath.Join(manual.Root(tb), page))
	if err != nil {
		tb.Fatal(err)
	}
	RequireSection(tb, name, section, got)
}
