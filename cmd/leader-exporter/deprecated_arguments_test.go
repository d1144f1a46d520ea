package main

import (
	"regexp"
	"strings"
	"syscall"
	"testing"
)

func TestArgumentsOfTheFirstReleaseWork(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("LEADER_EXPORTER_CONFIG_CHECK", "true")
	testFile("outer").write(t, "\ufeff# comment\r\nrules\r\n\r\n@inner\r\n--no-config.check\r\n")
	testFile("inner").write(t, "--lock\na b")
	testFile("loop").write(t, "@loop")
	for _, tc := range []struct {
		args string
		code int
		want string
	}{
		{"@outer", exitOK, `lock="a b"`},
		{"rules --no-config.check --lock @inner", exitOK, `lock="@inner"`},
		{"rules --no-config.check --lock --version", exitOK, `lock="--version"`},
		{"@loop", exitFailed, "@loop: exceeds the limit"},
		{"@missing", exitFailed, "missing.*" + regexp.QuoteMeta(syscall.ENOENT.Error())},
		{"rules --no-lock", exitFailed, `^leader-exporter: \w.* --no-lock `},
		{"check --version", exitOK, "^leader-exporter version "},
		{"rules --help-long", exitOK, "--group-by"},
		{"--help-man", exitOK, `^\.TH `},
		{"--completion-script-bash", exitOK, "^# bash completion"},
		{"--completion-script-zsh", exitOK, "^#compdef "},
		{"--completion-bash", exitOK, `^check\n(\w+\n)+$`},
		{"--completion-bash rules --eval", exitOK, `^--evaluation-interval\n$`},
	} {
		var out strings.Builder
		code := run(t.Context(), strings.Fields(tc.args), &out, &out)
		if code != tc.code || !regexp.MustCompile(tc.want).MatchString(out.String()) {
			t.Errorf("%s: exit code %d, want %d and %s:\n%.300s", tc.args, code, tc.code, tc.want, &out)
		}
	}
}
