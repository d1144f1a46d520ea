package config_test

import (
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// loadLock loads a file with one lock.
func loadLock(t *testing.T, lock string) config.Config {
	t.Helper()
	c, err := config.Load(userinput.File(t, "targets:\n  - name: a\n    dsn: host=h\n    locks:\n      - "+lock+"\n"))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// YAML has its own rules for integers, by which 010 is octal. They do not apply to keys.
func TestKeyMeansTheSameInFileAndEnvironment(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", "host=h")
	for text, want := range map[string]lockkey.Key{
		"0x2A":                  lockkey.Bigint(42),
		"0xFFFFFFFF00000001":    lockkey.Bigint(-0xFFFFFFFF),
		"0xDEADBEEF/0x00000001": lockkey.Pair(-0x21524111, 1),
		"0x2A/0x01":             lockkey.Pair(42, 1),
		"010":                   lockkey.Bigint(10),
		"0x2A/1":                lockkey.Pair(0x30783241, 1),
	} {
		t.Setenv("LEADER_EXPORTER_KEY", text)
		environment, err := config.Load("")
		if err != nil {
			t.Fatal(err)
		}
		for form, c := range map[string]config.Config{
			"environment": environment,
			"plain":       loadLock(t, "{name: l, key: "+text+"}"),
			"quoted":      loadLock(t, "{name: l, key: '"+text+"'}"),
			"variable":    loadLock(t, "{name: l, key: '${LEADER_EXPORTER_KEY}'}"),
		} {
			if got := c.Targets[0].Locks[0].Key; got != want {
				t.Errorf("%s, %s: key %v, want %v", text, form, got, want)
			}
			if warns := strings.Contains(strings.Join(c.Warnings, ""), "write 0x002A/1"); warns != (text == "0x2A/1") {
				t.Errorf("%s, %s: warnings %q", text, form, c.Warnings)
			}
		}
	}
}

// As in leader.Config, the election names the lock, and the key overrides that of the election.
func TestKeyOverridesThatOfTheElection(t *testing.T) {
	for text, name := range map[string]string{
		"{election: billing, key: 0x2A}": "background-leader/billing",
		"{key: 0x2A, election: billing}": "background-leader/billing",
		`{election: "", key: 42}`:        "background-leader",
		"{key: 42}":                      "background-leader",
	} {
		if got := loadLock(t, text).Targets[0].Locks[0]; got.Name != name || got.Key != lockkey.Bigint(42) {
			t.Errorf("%s: name %q and key %v, want %q and 42", text, got.Name, got.Key, name)
		}
	}
}

func TestNullOrBooleanAsANameWarnsAndStaysThatName(t *testing.T) {
	for text, place := range map[string]string{
		"election: null":                      "election",
		"election: false":                     "election",
		"{name: ~, key: 1}":                   "name",
		"{key: 1, databases: [de, false]}":    "databases[1]",
		"key: 1\n    jobs: {schema: null}":    "jobs.schema",
		"key: 1\n    labels: {deployment: ~}": "labels.deployment",
		"key: 1\n    labels: {canary: true}":  "",
		"election:":                           "",
		"election: no":                        "",
		`election: "null"`:                    "",
		"{key: 1, databases: null}":           "",
	} {
		warnings := strings.Join(loadLock(t, text).Warnings, "")
		if place == "" && warnings != "" || place != "" && !strings.Contains(warnings, "."+place+" is read as") {
			t.Errorf("%s: the warnings are %q", text, warnings)
		}
	}

	if name := loadLock(t, "election: null").Targets[0].Locks[0].Name; name != "background-leader/null" {
		t.Errorf("the lock has the name %q", name)
	}
}
