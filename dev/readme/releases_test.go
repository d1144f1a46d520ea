package readme

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	releasesPage = "docs/support.md"
	upgradePage  = "docs/upgrade.md"
)

// releases returns the commit or the tag of each release in the table of releases, beginning with release 1.
func releases(t *testing.T, texts map[string]string) (commits []string) {
	t.Helper()
	rows := regexp.MustCompile(`(?m)^\| (\d+) \| \d{4}-\d\d-\d\d \| (\S+) \|$`).
		FindAllStringSubmatch(texts[releasesPage], -1)
	if len(rows) == 0 {
		t.Fatalf("%s has no table of releases", releasesPage)
	}
	for _, row := range slices.Backward(rows) {
		commits = append(commits, row[2])
		if row[1] != strconv.Itoa(len(commits)) {
			t.Fatalf("%s: want release %d in the row %s", releasesPage, len(commits), row[0])
		}
	}
	return commits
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
	if listed := slices.Sorted(slices.Values(releases(t, documents(t)))); !slices.Equal(listed, recorded) {
		t.Errorf("the table in %s has %v, but dev/compat has recorded %v", releasesPage, listed, recorded)
	}
}

// Only the table of releases shows their commits. Anchors and code can have them too.
func TestManualCallsReleasesByTheirNumbers(t *testing.T) {
	texts := documents(t)
	for i, commit := range releases(t, texts) {
		if strings.HasPrefix(commit, "v") { // a tag
			continue
		}
		for document, text := range texts {
			shown := strings.Count(htmlAnchor.ReplaceAllString(strings.Join(prose(text), "\n"), ""), commit)
			if shown > 1 || shown == 1 && document != releasesPage {
				t.Errorf("%s: write \"release %d\" instead of %s", document, i+1, commit)
			}
		}
	}
}

// A release needs a section on the upgrade page if the part of the changelog that follows it has a [CHANGE].
func TestUpgradePageHasASectionForEachReleaseThatNeedsOne(t *testing.T) {
	texts := documents(t)

	// Oldest first, so parts[n] lists what has changed since release n.
	parts := strings.Split(texts["CHANGELOG.md"], "\n## ")[1:]
	slices.Reverse(parts)
	if want := len(releases(t, texts)); len(parts) < want {
		t.Fatalf("CHANGELOG.md has %d parts for %d releases", len(parts), want)
	}

	for number := 1; number < len(parts); number++ {
		heading := "## If you come from release " + strconv.Itoa(number)
		if strings.Contains(parts[number], "[CHANGE]") && !strings.Contains(texts[upgradePage], "\n"+heading+"\n") {
			t.Errorf("%s has no section %q, but the changelog has a [CHANGE] after that release", upgradePage, heading)
		}
	}
}

// Each anchor that a release has had stands before its text, or before a link to it.
func TestReleasedAnchorsLeadToTheirText(t *testing.T) {
	texts := documents(t)
	leads := func(document, anchor, target string) {
		t.Helper()
		_, rest, _ := strings.Cut(texts[document], `<a id="`+anchor+`"></a>`)
		next, _, _ := strings.Cut(strings.TrimSpace(rest), "\n")
		isLinked := slices.Contains(links(next), "upgrade.md#"+target) && anchors(texts[upgradePage])[target]
		if !anchors(next)[target] && !isLinked {
			t.Errorf("%s#%s does not lead to #%s", document, anchor, target)
		}
	}

	for i, commit := range releases(t, texts)[:6] { // later releases have never been called by their commits
		release := "release-" + strconv.Itoa(i+1)
		leads("CHANGELOG.md", "commit-"+commit, release)
		leads(upgradePage, "if-you-come-from-"+commit, "if-you-come-from-"+release)
	}
	leads(upgradePage, "if-you-come-from-an-older-release", "if-you-come-from-a23ae78")
	leads(upgradePage, "grafana", "alerts-and-grafana")

	for _, anchor := range []string{
		"if-you-come-from-release-5", "if-you-come-from-release-4", "if-you-come-from-release-3",
		"if-you-come-from-release-2", "if-you-come-from-release-1", "roll-back",
		"the-exporter", "the-helm-chart", "the-alerts", "the-libraries", "your-own-alerts-on-a-free-lock",
		"a-holder-that-the-exporter-cannot-verify", "the-exporters-configuration", "the-chart", "alerts-and-grafana",
		"transactions-and-pools", "the-exporter-and-its-commands", "alerts-and-the-plugin", "go-code",
	} {
		leads("docs/upgrade-older.md", anchor, anchor)
	}
}
