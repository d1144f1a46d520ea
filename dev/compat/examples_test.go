//go:build long

package compat_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// checkExamples runs the Go examples of the baseline. Each example program must lead, and end without an error.
func checkExamples(t *testing.T) {
	user := userModule(t, baseline+"/examples")

	out := run(t, user, "go", "test", "-vet=off", "-v", "./...")
	if !strings.Contains(out, "PASS: Ex") {
		t.Errorf("no example has passed:\n%s", out)
	}

	for _, path := range glob(t, user+"/*/main.go") {
		db, program, source := pgtest.Database(t), t.TempDir()+"/main", read(t, path)
		conn := db.Connect(t)
		_, err := conn.Exec(t.Context(), read(t, baseline, "examples/schema.sql"))
		must(t, err)
		write(t, program+".go", regexp.MustCompile(`"\w*:9090"`).ReplaceAllString(source, `"127.0.0.1:0"`))
		run(t, user, "go", "build", "-ldflags=-s", "-o", program, program+".go")
		for _, name := range []string{"DATABASE_URL", "DIRECT_URL", "POOLER_URL"} {
			t.Setenv(name, db.DSN)
		}
		example := rig.Start(t, exec.Command(program))
		works := `SELECT count(*) > 0 FROM pg_locks JOIN pg_stat_activity USING (pid)
			WHERE locktype = 'advisory' AND datname = current_database()`
		if strings.Contains(source, "balance * 1.01") {
			works = "SELECT balance = 101 FROM accounts"
		}
		pgtest.Eventually(t, patience, path+" works", func() (done bool, state string) {
			err := conn.QueryRow(t.Context(), works).Scan(&done)
			return done, fmt.Sprint(err)
		})
		example.Stop()
	}
}

// userModule copies source files into a new module that requires the checkout and its dependencies.
func userModule(t *testing.T, source string) (folder string) {
	t.Helper()
	folder = t.TempDir()
	must(t, os.CopyFS(folder, os.DirFS(source)))
	write(t, folder+"/go.mod", read(t, root, "go.mod"))
	write(t, folder+"/go.sum", read(t, root, "go.sum"))
	checkout, err := filepath.Abs(root)
	must(t, err)
	run(t, folder, "go", "mod", "edit", "-module=user", "-require="+module+"@v0.0.0", "-replace="+module+"="+checkout)
	return folder
}
