package arch_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"
)

// The workflow lists the stages of the long tests itself, so it would miss a new one.
func TestWorkflowRunsWhatTheCIScriptRuns(t *testing.T) {
	words := func(file, line string) (found []string) {
		text, err := os.ReadFile(filepath.Join(root, file))
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`(?m)^`+line+`$`).FindAllSubmatch(text, -1) {
			found = append(found, strings.Fields(string(match[1]))...)
		}
		return found
	}
	want := words(".ci/run", `\t?make (.*)`)
	long := slices.Index(want, "test-long")
	if long < 0 {
		t.Fatalf(".ci/run makes only %v", want)
	}
	want = slices.Replace(want, long, long+1, words("dev/tests.mk", `LONG_STAGES = (.*)`)...)
	if got := words(".github/workflows/ci.yml", ` +- ([\w-]+)`); !slices.Equal(got, want) {
		t.Errorf("the workflow makes %v, want %v", got, want)
	}
}

// GitHub disables a whole workflow that has a schedule, after 60 days without activity in the repository.
func TestScheduledWorkflowHasNoOtherTrigger(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(root, ".github", "workflows", "*"))
	if err != nil {
		t.Fatal(err)
	}
	scheduled := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var workflow struct{ On map[string]any }
		if err := yaml.Unmarshal(text, &workflow); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if workflow.On["schedule"] == nil {
			continue
		}
		scheduled++
		if len(workflow.On) > 1 {
			t.Errorf("%s runs on %v", file, workflow.On)
		}
	}
	if scheduled == 0 {
		t.Error("no workflow has a schedule")
	}
}
