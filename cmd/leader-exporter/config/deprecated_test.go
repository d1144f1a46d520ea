package config

import (
	"os"
	"strings"
	"testing"
	"time"
)

func TestProgramOfTheFirstReleaseReadsFileAndEnvironment(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{
		"dsn": "host=h", "password": "secret\n",
		"good":    "poll_timeout: 2s\ntargets: [{name: default, dsn_file: dsn, password_file: password}]",
		"command": "targets: [{name: a, dsn: host=h, password_command: [cat, password]}]",
	} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("LEADER_EXPORTER_DSN", "host=h password=secret")
	for path, timeout := range map[string]time.Duration{"": 0, "good": 2 * time.Second} {
		c, err := Load(path)
		if err != nil || c.PollTimeout != timeout || c.Targets[0].Name != DefaultTarget ||
			c.Targets[0].Locks[0].Name != DefaultLock {
			t.Fatalf("%q: %+v, %v", path, c, err)
		}
		if conn, err := c.Targets[0].Source.ConnConfig(); err != nil || conn.Host != "h" || conn.Password != "secret" {
			t.Errorf("%q: %+v, %v", path, conn, err)
		}
	}
	if _, err := Load("command"); err == nil || !strings.Contains(err.Error(), "password_command") {
		t.Errorf("a file with a command: %v", err)
	}
}
