package readme

import (
	"os"
	"path/filepath"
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

// A release needs a section on the upgrade page if the part of the changelog that follows it has a [CHANGE]. That
// part links to the section even without a [CHANGE], because corrected advice has only an upgrade note.
func TestUpgradePageHasASectionForEachReleaseThatNeedsOne(t *testing.T) {
	texts := documents(t)

	// Oldest first, so parts[n] lists what has changed since release n.
	parts := strings.Split(texts["CHANGELOG.md"], "\n## ")[1:]
	slices.Reverse(parts)
	if want := len(releases(t)); len(parts) < want {
		t.Fatalf("CHANGELOG.md has %d parts for %d releases", len(parts), want)
	}

	for number := 1; number < len(parts); number++ {
		heading := "## If you come from release " + strconv.Itoa(number)
		hasSection := strings.Contains(texts[upgradePage], "\n"+heading+"\n")
		if strings.Contains(parts[number], "[CHANGE]") && !hasSection {
			t.Errorf("%s has no section %q, but the changelog has a [CHANGE] after that release", upgradePage, heading)
		}

		link := upgradePage + "#if-you-come-from-release-" + strconv.Itoa(number)
		if hasSection && !slices.Contains(links(parts[number]), link) {
			t.Errorf("the part of the changelog after release %d does not link to %s", number, link)
		}
	}
}
