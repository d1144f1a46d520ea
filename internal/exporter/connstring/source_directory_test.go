package connstring_test

import (
	"os"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
)

func TestOnlyARelativePathNeedsTheWorkingDirectory(t *testing.T) {
	const dsn = "postgres://db/app"
	directory := t.TempDir()
	t.Chdir(directory)
	if err := os.WriteFile("secret", []byte(dsn), 0o600); err != nil {
		t.Fatal(err)
	}

	for name, tc := range map[string]struct {
		source connstring.Source
		want   string
	}{
		"no file":          {connstring.Source{DSN: dsn}, ""},
		"an absolute path": {connstring.Source{DSNFile: connstring.File{Path: directory + "/secret"}}, ""},
		"dsn_file":         {connstring.Source{DSNFile: connstring.File{Path: "secret"}}, directory},
		"password_file":    {connstring.Source{DSN: dsn, PasswordFile: connstring.File{Path: "secret"}}, directory},
		"passfile":         {connstring.Source{DSN: dsn + "?passfile=secret"}, directory},
		"a command": {
			connstring.Source{DSN: dsn, PasswordCommand: connstring.Command{Args: []string{"sh", "-c", "cat secret"}}},
			directory,
		},
	} {
		if got := tc.source.Directory(); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
