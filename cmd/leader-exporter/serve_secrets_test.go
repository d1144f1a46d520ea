package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// The polls and the reader of jobs each run the command. If it succeeds once, only the reader fails.
func TestPortShowsNoOutputOfThePasswordCommand(t *testing.T) {
	t.Parallel()
	const trace = "echo token=S3CRET >&2; exit 3"

	for name, test := range map[string]struct{ script, path string }{
		"polls": {trace, "/api/v1/locks"},
		"jobs":  {"mkdir " + t.TempDir() + "/once && echo password && exit; " + trace, "/api/v1/jobs"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := "--config.file=" + string(newTestFile(t, fmt.Sprintf(
				`targets: [{name: a, dsn: %q, password_command: [sh, -c, %q]}]`, pgtest.Database(t).DSN, test.script)))
			e := startExporter(t, file)
			e.awaitBody(t, test.path, "exit status 3")

			for _, path := range []string{"/", "/metrics", "/api/v1/locks", "/api/v1/jobs", "/api/v1/terms"} {
				if body, err := get(t.Context(), e.url+path); err != nil || strings.Contains(body, "S3CRET") {
					t.Errorf("%s: %v\n%s", path, err, body)
				}
			}

			if log := e.awaitLog(t, "S3CRET"); strings.Count(log, "S3CRET") != 1 {
				t.Errorf("want the message once:\n%s", log)
			}
			if _, out, problem := command(t, "check", file); !strings.Contains(out+problem, "S3CRET") {
				t.Errorf("check hides the message: %s%s", out, problem)
			}
		})
	}
}
