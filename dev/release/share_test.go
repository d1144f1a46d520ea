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

func TestPackagesHaveTheFilesThatGetPagedCopies(t *testing.T) {
	manual, err := os.ReadFile("../../docs/install.md")
	if err != nil {
		t.Fatal(err)
	}
	firstStep := regexp.MustCompile(`(?s)\n## Get paged\n.*?\n1\. (.*?)\n2\. `).FindSubmatch(manual)
	if firstStep == nil {
		t.Fatal(`docs/install.md has no first step in "Get paged"`)
	}

	folder := share(t)
	copied := 0
	for _, link := range relativeLinks(firstStep[1]) {
		if filepath.Ext(link) == ".md" {
			continue
		}

		copied++
		if _, err := os.Stat(filepath.Join(folder, filepath.Base(link))); err != nil {
			t.Error(err)
		}
	}
	if copied == 0 {
		t.Errorf("the first step links to no file:\n%s", firstStep[1])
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
