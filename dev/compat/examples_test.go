//go:build long

package compat_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// checkExamples runs the Go examples. Each example program must lead, and end without an error.
func checkExamples(t *testing.T, release string) {
	if out := run(t, release+"/examples", "go", "test", "-vet=off", "-v", "./..."); !strings.Contains(out, "PASS: Ex") {
		t.Errorf("no example has passed:\n%s", out)
	}
	programs, _ := filepath.Glob(release + "/examples/*/main.go") // the first release has none
	for _, path := range programs {
		db, program, source := pgtest.Database(t), t.TempDir()+"/main", read(t, path)
		conn := db.Connect(t)
		_, err := conn.Exec(t.Context(), read(t, release, "examples/schema.sql"))
		must(t, err)
		write(t, program+".go", regexp.MustCompile(`"\w*:9090"`).ReplaceAllString(source, `"127.0.0.1:0"`))
		run(t, ".", "go", "build", "-ldflags=-s", "-o", program, program+".go")
		t.Setenv("DATABASE_URL", db.DSN)
		log, stop := start(t, program)
		works := `SELECT count(*) > 0 FROM pg_locks JOIN pg_stat_activity USING (pid)
			WHERE locktype = 'advisory' AND datname = current_database()`
		if strings.Contains(source, "UPDATE accounts") {
			works = "SELECT balance = 101 FROM accounts"
		}
		pgtest.Eventually(t, patience, path+" works", func() (done bool, state string) {
			err := conn.QueryRow(t.Context(), works).Scan(&done)
			return done, fmt.Sprint(err, log)
		})
		stop()
	}
}
