package build

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
)

const releasesPage = "docs/support.md"

var releaseRow = regexp.MustCompile(`(?m)^\| (\d+) \| \d{4}-\d\d-\d\d \| (\S+) \|$`)

// Releases returns the commit or the tag of each release in the manual's table, beginning with release 1. That is also
// the name of its folder in dev/compat/testdata/releases. It fails if the table is missing or skips a number.
func Releases(ctx context.Context) (names []string, err error) {
	root, err := Root(ctx)
	if err != nil {
		return nil, err
	}
	page, err := os.ReadFile(filepath.Join(root, releasesPage))
	if err != nil {
		return nil, fmt.Errorf("build: list releases: %w", err)
	}

	for _, row := range slices.Backward(releaseRow.FindAllStringSubmatch(string(page), -1)) {
		names = append(names, row[2])
		if row[1] != strconv.Itoa(len(names)) {
			return nil, fmt.Errorf("build: %s: want release %d in the row %s", releasesPage, len(names), row[0])
		}
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("build: %s has no table of releases", releasesPage)
	}

	return names, nil
}

// NewestRelease returns the last of [Releases].
func NewestRelease(ctx context.Context) (string, error) {
	names, err := Releases(ctx)
	if err != nil {
		return "", err
	}

	return names[len(names)-1], nil
}
