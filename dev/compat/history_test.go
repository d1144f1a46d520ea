//go:build long

package compat_test

import (
	"encoding/json"
	"fmt"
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

// recordHistory lets an exporter watch three holders of both kinds of key. The last terms have no end.
func recordHistory(t *testing.T, folder string) {
	db, path := pgtest.Database(t), t.TempDir()+"/history"
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	url, stop := serveHistory(t, path)
	for i, name := range []string{"", `a "quoted" name`, "api-1"} {
		conn := db.Connect(t)
		_, err := conn.Exec(t.Context(),
			"SELECT set_config('application_name', $1, false), pg_advisory_lock(1886156915, 1), pg_advisory_lock(42)", name)
		must(t, err)
		await(t, url+"/api/v1/terms", fmt.Sprintf(`(?s)("pid": ?%d,.*){2}`, conn.PgConn().PID()))
		if i == 2 {
			stop()
		}
		must(t, conn.Close(t.Context()))
	}
	write(t, folder+"/history", read(t, path))
	write(t, folder+"/terms.jsonl", printTerms(t, "--history.path="+path))
}

// checkHistory reads the history with the command terms, through an exporter, and again after that has stopped.
func checkHistory(t *testing.T, release string) {
	path, original, want := t.TempDir()+"/history", read(t, release, "history"), read(t, release, "terms.jsonl")
	write(t, path, original)
	requireTerms(t, want, printTerms(t, "--history.path="+path))
	if withGaps, err := os.ReadFile(release + "/terms-gaps.jsonl"); err == nil {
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

// requireTerms compares lines of JSON. It ignores the fields that the release did not print, but a term without an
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
