//go:build long

package compat_test

import (
	"encoding/json"
	"maps"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

const keepAll = "--history.retention=200y"

func printTerms(t *testing.T, flags ...string) string {
	t.Helper()
	return run(t, ".", append([]string{"leader-exporter", "terms", keepAll, "--limit=0", "--output=json"}, flags...)...)
}

// checkHistory reads the history with the command terms, through an exporter, and again after that has stopped.
func checkHistory(t *testing.T, folder string) {
	path, original, want := t.TempDir()+"/history", read(t, folder, "history"), read(t, folder, "terms.jsonl")
	write(t, path, original)
	requireTerms(t, want, printTerms(t, "--history.path="+path))
	if withGaps, err := os.ReadFile(folder + "/terms-gaps.jsonl"); err == nil {
		requireTerms(t, string(withGaps), printTerms(t, "--history.path="+path, "--gaps"))
	}
	if read(t, path) != original {
		t.Error("the command terms has changed the file")
	}
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN) // without a holder
	url, stop := serve(t, "leader-exporter", "--history.path="+path, keepAll)
	requireTerms(t, want, printTerms(t, "--url="+url))
	stop()
	requireTerms(t, want, printTerms(t, "--history.path="+path))
}

// requireTerms compares lines of JSON. It ignores the fields that the sample lacks, but a term without an
// end must not get one.
func requireTerms(t *testing.T, want, got string) {
	t.Helper()
	var terms [2][]map[string]any
	for i, text := range []string{want, got} {
		for n, line := range lines(text) {
			var term map[string]any
			must(t, json.Unmarshal([]byte(line), &term))
			if n < len(terms[0]) {
				maps.DeleteFunc(term, func(field string, _ any) bool { return terms[0][n][field] == nil && field != "end" })
			}
			terms[i] = append(terms[i], term)
		}
	}
	if diff := cmp.Diff(terms[0], terms[1]); diff != "" || len(terms[0]) == 0 {
		t.Errorf("%d terms (-released +today):\n%s", len(terms[0]), diff)
	}
}
