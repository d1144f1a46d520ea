//go:build long

package compat_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/build"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// After a rollback, the exporter of d6e2bae keeps each term of today's file, but not its gaps.
func TestCompatOfTheHistoryWithARollback(t *testing.T) {
	folder, db := t.TempDir(), pgtest.Database(t)
	today, earlier, path := filepath.Join(rig.Commands(t), "leader-exporter"), folder+"/earlier", folder+"/terms"
	err := build.Release(t.Context(), "d6e2bae", folder, "./cmd/leader-exporter", earlier)
	if errors.Is(err, build.ErrNoCommit) {
		t.Skip(err)
	}
	must(t, err)
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	start := func(program string) (url string, stop func()) {
		return serve(t, program, "--history.path="+path, "--poll.interval=100ms", "--poll.max-duty-cycle=1")
	}
	terms := func(program, source string) string {
		return run(t, ".", program, "terms", source, "--limit=0", "--output=json")
	}

	url, stop := start(today)
	for _, name := range []string{"api-1", "psql"} {
		conn := db.Connect(t)
		_, err := conn.Exec(t.Context(),
			"SELECT set_config('application_name', $1, false), pg_advisory_lock(1886156915, 1)", name)
		must(t, err)
		await(t, url+"/api/v1/locks", `"`+name+`"`)
		must(t, conn.Close(t.Context()))
	}
	await(t, url+"/api/v1/terms?limit=1", `(?s)"no_replica".*"free"`)
	stop()
	saved := terms(today, "--history.path="+path)
	if len(lines(saved)) != 2 || strings.Count(saved, `"gaps"`) != 2 {
		t.Fatalf("want two terms with gaps:\n%s", saved)
	}

	url, stop = start(earlier)
	await(t, url+"/metrics", `\nleader_exporter_history_last_save_successful 1`)
	requireTerms(t, terms(earlier, "--url="+url), saved)
	stop()
	kept := terms(today, "--history.path="+path)
	if requireTerms(t, kept, saved); strings.Contains(kept, `"gaps"`) {
		t.Errorf("docs/history-file.md says that a rollback loses the gaps:\n%s", kept)
	}
}
