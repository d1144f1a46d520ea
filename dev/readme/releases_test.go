package readme

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/build"
)

const (
	releasesPage = "docs/support.md"
	upgradePage  = "docs/upgrade-older.md"
)

func releases(t *testing.T) []string {
	t.Helper()
	names, err := build.Releases(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func TestEachRecordedReleaseHasANumber(t *testing.T) {
	folders, err := os.ReadDir(filepath.Join(root, "dev", "compat", "testdata", "releases"))
	if err != nil {
		t.Fatal(err)
	}
	var recorded []string
	for _, folder := range folders {
		recorded = append(recorded, folder.Name())
	}
	if listed := slices.Sorted(slices.Values(releases(t))); !slices.Equal(listed, recorded) {
		t.Errorf("the table in %s has %v, but dev/compat has recorded %v", releasesPage, listed, recorded)
	}
}

func TestChangelogsHaveSectionsOnlyForTaggedVersions(t *testing.T) {
	texts := documents(t)
	for name, valid := range map[string]*regexp.Regexp{
		"CHANGELOG.md":                regexp.MustCompile(`^(\[Unreleased\]|\[\d+\.\d+\.\d+\S*\] - \d{4}-\d\d-\d\d)$`),
		"grafana-plugin/CHANGELOG.md": regexp.MustCompile(`^(Unreleased|\d+\.\d+\.\d+\S*)$`),
	} {
		all := sections(texts[name])
		if len(all) == 0 {
			t.Errorf("%s has no section", name)
		}
		for heading := range all {
			if !valid.MatchString(heading) {
				t.Errorf("%s has the section %q, which is neither Unreleased nor a version", name, heading)
			}
		}
	}
}

// A section becomes the release notes, so it must itself lead to what its readers have to do.
func TestChangeThatNeedsActionLinksToItsUpgradeNotes(t *testing.T) {
	isUpgradeSection := func(link string) bool { return strings.Contains(link, upgradePage+"#if-you-come-from-release-") }
	for heading, text := range sections(documents(t)["CHANGELOG.md"]) {
		if strings.Contains(text, "[CHANGE]") && !slices.ContainsFunc(links(text), isUpgradeSection) {
			t.Errorf("the changelog's section %s has a [CHANGE], but no link to a section of %s", heading, upgradePage)
		}
	}
}

// Readers choose the sections by the numbers in the table of releases.
func TestUpgradeNotesAreForListedReleases(t *testing.T) {
	newest := len(releases(t))
	for heading := range sections(documents(t)[upgradePage]) {
		if heading == "If you roll back" {
			continue
		}
		number, err := strconv.Atoi(strings.TrimPrefix(heading, "If you come from release "))
		if err != nil || number > newest {
			t.Errorf("%s has the section %q, but %s lists releases 1 to %d", upgradePage, heading, releasesPage, newest)
		}
	}
}

// sections returns the text below each heading of the second level.
func sections(document string) map[string]string {
	texts := make(map[string]string)
	for _, section := range strings.Split(document, "\n## ")[1:] {
		heading, text, _ := strings.Cut(section, "\n")
		texts[heading] = text
	}
	return texts
}
