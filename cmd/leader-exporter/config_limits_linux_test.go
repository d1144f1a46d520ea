package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

func TestHugeFilesAreRefusedAndManyTargetsLoadUnderAMemoryCap(t *testing.T) {
	t.Parallel()
	dir := rig.Commands(t) // the race detector does not start under the cap
	var many strings.Builder
	many.WriteString("x-all: &all {labels: {a: b}, locks: [{election: a, databases: [a, b]}, {election: b}]}\ntargets:\n")
	for n := range 5000 {
		fmt.Fprintf(&many, "- {<<: *all, name: t%d, dsn: 'postgres://monitor@db%[1]d.invalid/app'}\n", n)
	}
	for name, content := range map[string]string{
		"huge": "", "many": many.String(), "dsn": "targets: [{name: a, dsn_file: huge}]",
		"web": "tls_server_config: {cert_file: huge, key_file: huge}", "client": "basic_auth: {password_file: huge}",
	} {
		testFile(filepath.Join(dir, name)).write(t, content)
	}
	if err := os.Truncate(filepath.Join(dir, "huge"), 3<<30); err != nil { // takes no space
		t.Fatal(err)
	}
	terms := "terms --url=http://" + freeAddress(t)
	for _, tc := range []struct{ variable, args, want string }{
		{args: "--config.check --config.file=many", want: "5000 targets, 10000 locks"},
		{args: "--config.check --config.file=huge"},
		{args: "--config.check --config.file=/dev/zero"},
		{args: "--config.check --config.file=dsn"},
		{args: "--config.check --web.config.file=huge"},
		{args: "--config.check --web.config.file=web"},
		{args: terms + " --http.config.file=huge"},
		{args: terms + " --http.config.file=client"},
		{variable: "LEADER_EXPORTER_DSN_FILE=huge"},
		{variable: "LEADER_EXPORTER_PASSWORD_FILE=huge"},
		{variable: "LEADER_EXPORTER_DSN=postgres://h/app?sslrootcert=huge"},
		{variable: "PGPASSFILE=huge"},
	} {
		line := "ulimit -d 500000 && " + tc.variable + " ./leader-exporter " + cmp.Or(tc.args, "--config.check")
		cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
		cmd.Dir, cmd.Env = dir, []string{"PGHOST=db.invalid", "GOMAXPROCS=2"}
		out, err := cmd.CombinedOutput()
		code := exitOK
		if tc.want == "" {
			code, tc.want = exitFailed, "larger than the limit of"
		}
		if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), tc.want) {
			t.Errorf("%s: %v, want exit code %d and %q:\n%.300s", line, err, code, tc.want, out)
		}
	}
}
