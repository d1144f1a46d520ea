package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// histories has a folder for each format, with a history and with what its exporter printed.
const histories = "../../internal/exporter/history/testdata/"

func contentOf(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// requireTermsOf requires that terms prints for this source what the sample in the folder has.
func requireTermsOf(t *testing.T, folder, source string) {
	t.Helper()
	code, out, problem := command(t, "terms", "--limit=0", "--output=json", source)
	// Format 1 has the name and the user of an invisible holder, which its terms.jsonl lacks.
	want := strings.Replace(contentOf(t, histories+folder+"/terms.jsonl"), `"visible":false,"started_after"`,
		`"visible":false,"application_name":"api-4","usename":"app","started_after"`, 1)
	if diff := cmp.Diff(want, out); diff != "" || code != exitOK {
		t.Fatalf("terms %s: %s(-want +got):\n%s", source, problem, diff)
	}
}

func TestHistoryOfEachFormatOpensWhole(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	for _, folder := range []string{"880da74", "1969adb"} {
		original := contentOf(t, histories+folder+"/history")
		path := string(newTestFile(t, original))
		requireTermsOf(t, folder, "--history.path="+path)
		_, exported, _ := command(t, "terms", "--limit=0", "--output=json", "--history.path="+path)
		requireTermsOf(t, folder, "--history.path="+string(newTestFile(t, exported)))
		if files, _ := filepath.Glob(path + "*"); len(files) != 1 || contentOf(t, path) != original {
			t.Errorf("terms has changed %q", files)
		}
		for range 2 { // the second exporter reads what the first one wrote
			t.Run(folder, func(t *testing.T) {
				requireTermsOf(t, folder, "--url="+startExporter(t, "--history.path="+path, "--history.retention=200y").url)
			})
		}
		if first, _, _ := strings.Cut(contentOf(t, path), "\n"); !json.Valid([]byte(first)) {
			t.Errorf("the history of %s is not converted", folder)
		}
	}
}
