//go:build long

package compat_test

import (
	"slices"
	"testing"
)

// listed returns the lines of a list of the baseline.
func listed(t *testing.T, list string) []string {
	t.Helper()
	return lines(read(t, baseline, list))
}

// checkLists requires each line that record has written for the baseline.
func checkLists(t *testing.T, today string) {
	for _, list := range []string{"metrics.txt", "alerts.txt", "files.txt"} {
		offered := lines(read(t, today, list))
		for _, line := range listed(t, list) {
			if !slices.Contains(offered, line) {
				t.Errorf("%s: %s is gone", list, line)
			}
		}
	}
}
