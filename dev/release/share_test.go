package release_test

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// share returns a folder with the files that packages and archives have besides the program.
func share(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	must(t, "../..", "dev/release/share.sh", folder)
	return folder
}

// relativeLinks returns the files that a Markdown text links to.
func relativeLinks(text []byte) (paths []string) {
	for _, match := range regexp.MustCompile(`\]\(([^#:)]+)[#)]`).FindAllSubmatch(text, -1) {
		paths = append(paths, string(match[1]))
	}
	return paths
}

func TestPackagesHaveGetPagedAndItsFiles(t *testing.T) {
	folder := share(t)
	page, err := os.ReadFile(filepath.Join(folder, "docs", "get-paged.md"))
	if err != nil {
		t.Fatal(err)
	}

	files := 0
	for _, link := range relativeLinks(page) {
		name := filepath.Base(link)
		switch filepath.Ext(link) {
		case ".md":
			continue
		case ".json":
			name = filepath.Join("dashboards", name)
		}

		files++
		if _, err := os.Stat(filepath.Join(folder, name)); err != nil {
			t.Error(err)
		}
	}
	if files == 0 {
		t.Errorf("the page links to no file:\n%s", page)
	}

	copied := regexp.MustCompile(`cp /usr/share/leader-exporter/(\S+)`).FindSubmatch(page)
	if copied == nil {
		t.Fatal("the page copies no file of the package")
	}
	if _, err := os.Stat(filepath.Join(folder, string(copied[1]))); err != nil {
		t.Error(err)
	}
}

func TestPackagesHaveTheTopPagesThatTheManualLinksTo(t *testing.T) {
	folder := share(t)
	for _, name := range []string{"README.md", "CHANGELOG.md", "SECURITY.md"} {
		if _, err := os.Stat(filepath.Join(folder, name)); err != nil {
			t.Error(err)
		}
	}
}

func TestPackagesHaveEachRunbookAndWhatItLinksTo(t *testing.T) {
	runbooks, err := filepath.Glob("../../docs/runbooks/*")
	if err != nil || len(runbooks) == 0 {
		t.Fatalf("runbooks %q: %v", runbooks, err)
	}

	folder := filepath.Join(share(t), "docs", "runbooks")
	for _, runbook := range runbooks {
		name := filepath.Base(runbook)
		text, err := os.ReadFile(filepath.Join(folder, name))
		if err != nil {
			t.Fatal(err)
		}

		for _, link := range relativeLinks(text) {
			if _, err := os.Stat(filepath.Join(folder, link)); err != nil {
				t.Errorf("%s links to %s, which share.sh does not copy", name, link)
			}
		}
	}
}
