package arch_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A test without cleanenv could log in to the database that the user's shell names.
func TestEachPackageOfTestsIgnoresTheShell(t *testing.T) {
	// The engine of Prometheus 3 is a module without our helpers. It only computes.
	skipped := []string{".cache", "node_modules", "testdata", "prometheus3"}
	cleans := regexp.MustCompile(`\b(cleanenv|pgtest)\.(Main|Run)\(|\{ Main\(m\) \}`)

	// A TestMain with the build tag long does not cover the quick tests.
	type tests struct {
		dir    string
		isLong bool
	}
	isClean := make(map[tests]bool)
	err := filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains(skipped, entry.Name()) {
			return filepath.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}

		content, err := os.ReadFile(path)
		source := string(content)
		key := tests{filepath.Dir(path), strings.HasPrefix(source, "//go:build long")}
		isClean[key] = isClean[key] || strings.Contains(source, "\nfunc TestMain(") && cleans.MatchString(source)
		return err
	})
	if err != nil || len(isClean) == 0 {
		t.Fatalf("%d packages, %v", len(isClean), err)
	}

	for key, clean := range isClean {
		if !clean && !isClean[tests{dir: key.dir}] {
			t.Errorf("%s needs a TestMain that calls cleanenv.Main, or pgtest.Main if its tests use PostgreSQL", key.dir)
		}
	}
}
