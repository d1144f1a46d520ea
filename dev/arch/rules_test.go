package arch_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// root is the folder of the module.
const root = "../.."

// idsOf returns the ids of the rules under a heading of the numbered rules, or of all rules if the heading is empty.
// Each one begins a list item: "- **R1 Cadence.** …".
func idsOf(t *testing.T, heading string) map[string]bool {
	t.Helper()
	const document = "docs/maintainers/rules.md"
	content, err := os.ReadFile(filepath.Join(root, document))
	if err != nil {
		t.Fatal(err)
	}

	text := string(content)
	if heading != "" {
		_, text, _ = strings.Cut(text, "\n## "+heading+"\n")
		text, _, _ = strings.Cut(text, "\n## ")
	}

	ids := make(map[string]bool)
	for _, match := range regexp.MustCompile(`(?m)^- \*\*([A-Z]\d+)[ *]`).FindAllStringSubmatch(text, -1) {
		if ids[match[1]] {
			t.Errorf("%s states %s twice", document, match[1])
		}
		ids[match[1]] = true
	}

	return ids
}

// citations returns for each id of those letters the test files under the folders that cite it, in the comment that
// begins a test: "// R2, R9: what it shows".
func citations(t *testing.T, letters string, folders ...string) map[string][]string {
	t.Helper()
	cited := make(map[string][]string)
	citation := regexp.MustCompile(`(?m)^\t*// ((?:[A-Z]\d+, )*[A-Z]\d+): `)
	for _, folder := range folders {
		err := filepath.WalkDir(filepath.Join(root, folder), func(path string, _ os.DirEntry, err error) error {
			if name := filepath.Base(path); name == "node_modules" || name == "testdata" || name == ".cache" {
				return filepath.SkipDir
			}
			if err != nil || !strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			for _, match := range citation.FindAllStringSubmatch(string(source), -1) {
				for id := range strings.SplitSeq(match[1], ", ") {
					if strings.Contains(letters, id[:1]) {
						cited[id] = append(cited[id], path)
					}
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return cited
}

func TestEveryRuleHasATest(t *testing.T) {
	runLoops := []string{"worker", "loop", "background", "cmd/plexsphere-demo", "internal/demo"}
	for _, section := range []struct {
		heading string
		letter  string
		folders []string
	}{
		{"Rules of the elector", "R", []string{"leader"}},
		{"Rules of workers", "W", runLoops},
		{"Rules of loops", "T", runLoops},
		{"Rules of scheduled jobs", "S", []string{"schedule", "internal/calendar"}},
	} {
		ids := idsOf(t, section.heading)
		if !ids[section.letter+"1"] {
			t.Fatalf("%q states no %s1 that this test can read", section.heading, section.letter)
		}

		cited := citations(t, section.letter, section.folders...)
		for id := range ids {
			if len(cited[id]) == 0 {
				t.Errorf("no test under %q cites %s of %q", section.folders, id, section.heading)
			}
		}
	}
}

// The letter I is for the invariants, which each package lists in its own source.
func TestEveryCitedRuleExistsAndConcernsItsTest(t *testing.T) {
	ids := idsOf(t, "")
	runsLoops := regexp.MustCompile(`^` + root + `/(loop|background|schedule|internal/(catch|demo))/`)
	for id, files := range citations(t, "ABCDEFGHJKLMNOPQRSTUVWXYZ", ".") {
		for _, file := range files {
			if !ids[id] {
				t.Errorf("%s cites %s, which is not a rule", file, id)
			} else if id[0] == 'T' && !runsLoops.MatchString(file) {
				t.Errorf("%s cites %s, which is a rule of loops", file, id)
			}
		}
	}
}
