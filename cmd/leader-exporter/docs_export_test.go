package main

import (
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// In the chart's pod, a variable names the history file, which may lack what the exporter could not save.
func TestDocumentedExportAsksTheExporter(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	full := newTestFile(t, contentOf(t, histories+"1969adb/history"))
	url := startExporter(t, "--history.path="+string(full), "--history.retention=200y").url
	t.Setenv("LEADER_EXPORTER_HISTORY_PATH", string(newTestFile(t, "")))
	line, _, _ := strings.Cut(manual.Block(t, "sh", "> terms.json"), ">")
	code, out, problem := command(t, append(strings.Fields(line)[1:], "--url="+url)...)
	want := strings.Count(contentOf(t, histories+"1969adb/terms.jsonl"), "\n")
	if got := strings.Count(out, "\n"); code != exitOK || got != want {
		t.Errorf("%d of %d terms: %s", got, want, problem)
	}
}
