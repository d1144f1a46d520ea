//go:build long

package compat_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/build"
)

// releases returns the folder of each release, oldest first. The manual has their order.
func releases(t *testing.T) (folders []string) {
	t.Helper()
	names, err := build.Releases(t.Context())
	must(t, err)
	for _, name := range names {
		folders = append(folders, "testdata/releases/"+name)
	}

	if recorded := glob(t, "testdata/releases/*"); !slices.Equal(recorded, slices.Sorted(slices.Values(folders))) {
		t.Fatalf("the table in docs/support.md has %v, want %v", folders, recorded)
	}
	return folders
}

// listed returns the lines that these releases have added to a list.
func listed(t *testing.T, list string, releases ...string) (added []string) {
	t.Helper()
	for _, release := range releases {
		content, err := os.ReadFile(filepath.Join(release, list))
		if !os.IsNotExist(err) {
			must(t, err)
		}
		added = append(added, lines(string(content))...)
	}
	return added
}

// generatedLists returns the lists that record makes from the checkout.
func generatedLists() []string { return []string{"metrics.txt", "alerts.txt", "files.txt"} }

func checkLists(t *testing.T, release, today string) {
	for _, list := range generatedLists() {
		offered := listed(t, list, today)
		for _, line := range listed(t, list, release) {
			if !slices.Contains(offered, line) {
				t.Errorf("%s: %s is gone", list, line)
			}
		}
	}
}

// dropRecordedLines deletes each generated line in the folder that a release has, and each list that is then empty.
func dropRecordedLines(t *testing.T, folder string) {
	t.Helper()
	for _, list := range generatedLists() {
		recorded := listed(t, list, releases(t)...)
		added := slices.DeleteFunc(listed(t, list, folder), func(line string) bool { return slices.Contains(recorded, line) })
		write(t, filepath.Join(folder, list), strings.Join(added, "\n")+"\n")
	}

	for _, path := range glob(t, folder+"/*.txt") {
		if len(lines(read(t, path))) == 0 {
			must(t, os.Remove(path))
		}
	}
}
