package arch_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// root is the folder of the module.
const root = "../.."

// idsOf returns the ids of the rules and cases in the documents. Each one begins a list item: "- **R1 Cadence.** …" or
// "- **L1** …". A document "file#Heading" is one section of the file.
func idsOf(t *testing.T, documents ...string) map[string]bool {
	t.Helper()
	ids := make(map[string]bool)
	for _, document := range documents {
		file, heading, isSection := strings.Cut(document, "#")
		content, err := os.ReadFile(filepath.Join(root, file))
		if err != nil {
			t.Fatal(err)
		}
		text := string(content)
		if isSection {
			_, text, _ = strings.Cut(text, "\n## "+heading+"\n")
			text, _, _ = strings.Cut(text, "\n## ")
		}
		for _, match := range regexp.MustCompile(`(?m)^- \*\*([A-Z]\d+)[ *]`).FindAllStringSubmatch(text, -1) {
			if ids[match[1]] {
				t.Errorf("%s states %s twice", document, match[1])
			}
			ids[match[1]] = true
		}
	}
	return ids
}

// citations returns for each id of those letters the test files under the folders that cite it, in the comment that
// begins a test: "// R2, L9: what it shows".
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

func TestEveryRuleAndCaseOfAContractHasATest(t *testing.T) {
	const rules = "docs/maintainers/rules.md#Rules of "
	for _, contract := range []struct {
		documents []string
		letters   string
		folders   []string
		some      []string // ids that they state
	}{
		{
			[]string{rules + "the elector", "docs/maintainers/README.md#Cases of the elector"},
			"RL",
			[]string{"leader"},
			[]string{"R1", "L1"},
		},
		{[]string{rules + "scheduled jobs"}, "S", []string{"schedule", "internal/calendar"}, []string{"S1"}},
		{
			[]string{rules + "workers", rules + "loops", "docs/maintainers/README.md#Cases of loops"},
			"WTL",
			[]string{"worker", "loop", "background", "cmd/plexsphere-demo", "internal/demo"},
			[]string{"W1", "T1", "L17"},
		},
	} {
		ids, cited := idsOf(t, contract.documents...), citations(t, contract.letters, contract.folders...)
		for _, id := range contract.some {
			if !ids[id] {
				t.Fatalf("%v state no %s that this test can read", contract.documents, id)
			}
		}
		for id := range ids {
			if len(cited[id]) == 0 {
				t.Errorf("no test under %q cites %s of %v", contract.folders, id, contract.documents)
			}
		}
	}
}

// The letter I is for the invariants in each package's own comment.
func TestEveryCitedRuleExistsAndConcernsItsTest(t *testing.T) {
	ids := idsOf(t, "docs/maintainers/rules.md", "docs/maintainers/README.md#Cases of the elector")
	maps.Copy(ids, idsOf(t, "docs/maintainers/README.md#Cases of loops"))
	runsLoops := regexp.MustCompile(`^` + root + `/(loop|background|schedule|internal/(catch|demo))/`)
	for id, files := range citations(t, "ABCDEFGHJKLMNOPQRSTUVWXYZ", ".") {
		for _, file := range files {
			if !ids[id] {
				t.Errorf("%s cites %s, which no document states", file, id)
			} else if id[0] == 'T' && !runsLoops.MatchString(file) {
				t.Errorf("%s cites %s, which is a rule of loops", file, id)
			}
		}
	}
}
