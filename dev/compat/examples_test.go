//go:build long

package compat_test

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// dropRecordedExamples deletes each package in the folder that a release has, and the folder if no package is left.
func dropRecordedExamples(t *testing.T, examples string) {
	t.Helper()
	packages := examplePackages(t, examples)
	for _, recorded := range glob(t, "testdata/releases/*/examples") {
		for source := range examplePackages(t, recorded) {
			for _, file := range packages[source] {
				must(t, os.Remove(file))
			}
			delete(packages, source)
		}
	}

	if len(packages) == 0 {
		must(t, os.RemoveAll(examples))
	}
}

// examplePackages returns the files of each package in the folder, by the package's source.
func examplePackages(t *testing.T, examples string) map[string][]string {
	t.Helper()
	packages := map[string][]string{}
	must(t, filepath.WalkDir(examples, func(path string, _ os.DirEntry, err error) error {
		if filepath.Ext(path) == ".go" {
			packages[filepath.Dir(path)] = append(packages[filepath.Dir(path)], path)
		}
		return err
	}))

	bySource := map[string][]string{}
	for _, files := range packages {
		var source string
		for _, file := range files {
			source += read(t, file)
			if filepath.Base(file) == "main.go" { // the same program on other tables is another check
				source += read(t, examples, "schema.sql")
			}
		}
		bySource[source] = append(bySource[source], files...)
	}
	return bySource
}

// checkExamples runs the Go examples of a release. Each example program must lead, and end without an error.
func checkExamples(t *testing.T, release string) {
	if _, err := os.Stat(release + "/examples"); os.IsNotExist(err) {
		return // earlier records have them all
	}
	user := userModule(t, release+"/examples")

	out := run(t, user, "go", "test", "-vet=off", "-v", "./...")
	sources := slices.Collect(maps.Keys(examplePackages(t, user)))
	if strings.Contains(strings.Join(sources, ""), "// Output:") && !strings.Contains(out, "PASS: Ex") {
		t.Errorf("no example has passed:\n%s", out)
	}

	programs, _ := filepath.Glob(user + "/*/main.go") // the first release has none
	for _, path := range programs {
		db, program, source := pgtest.Database(t), t.TempDir()+"/main", read(t, path)
		conn := db.Connect(t)
		_, err := conn.Exec(t.Context(), read(t, release, "examples/schema.sql"))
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
