package arch_test

import (
	"go/build/constraint"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// `make test-long` finds its tests by their names. One with another name would never run.
func TestEachLongTestIsRunByTheMakefile(t *testing.T) {
	isLong := regexp.MustCompile(`^Test(Fault|Cost|Chaos|Soak|HA|Load|Pages|Episodes|Clusters|Packaged|Compat|Long)`)
	declared := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	err := filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			if err == nil && entry.Name() == "node_modules" {
				return filepath.SkipDir
			}
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		firstLine, _, _ := strings.Cut(string(source), "\n")
		long := constraint.IsGoBuild(firstLine) && strings.Contains(firstLine, "long")
		for _, match := range declared.FindAllStringSubmatch(string(source), -1) {
			name := match[1]
			if long != isLong.MatchString(name) && name != "TestMain" {
				t.Errorf("%s: %s: a long test has the build tag long and one of the names %s", path, name, isLong)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
