package config_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func TestEveryKeyIsRead(t *testing.T) {
	t.Setenv("PLEXSPHERE_DSN", "postgres://monitor:secret@eu.example/plexsphere")
	secret := userinput.File(t, "password\n")
	path := userinput.File(t, `
check_interval: 5s
poll_interval: 500ms
poll_timeout: 3s
targets:
  - name: prod-eu
    dsn: ${PLEXSPHERE_DSN}
    labels: {deployment: prod-eu, tier: gold}
    locks:
      - name: plexsphere
        key: 1886156915/1
        databases: [plexsphere, other]
        expected_application_names: ["plexsphere*"]
      - {name: mail, key: -7, databases: ["*"]}
      - {election: billing, databases: [other]}
      - {election: ""}
  - name: prod-us
    dsn_file: `+userinput.File(t, "host=us.example dbname=plexsphere")+`
    password_file: `+secret+`
`)
	got, err := config.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	if got.CheckInterval != 5*time.Second || got.PollInterval != 500*time.Millisecond ||
		got.PollTimeout != 3*time.Second || len(got.Targets) != 2 {
		t.Errorf("config %+v", got)
	}
	eu, us := got.Targets[0], got.Targets[1]
	if diff := cmp.Diff(map[string]string{"deployment": "prod-eu", "tier": "gold"}, eu.Labels); eu.Name != "prod-eu" ||
		diff != "" {
		t.Errorf("target %s, labels (-want +got):\n%s", eu.Name, diff)
	}
	want := []lockwatch.Lock{
		{
			Name: "plexsphere", Key: lockkey.BackgroundLeader(), Databases: []string{"plexsphere", "other"},
			ExpectedApplicationNames: []string{"plexsphere*"},
		},
		{Name: "mail", Key: lockkey.Bigint(-7), Databases: []string{lockwatch.AllDatabases}},
		{Name: "background-leader/billing", Key: lockkey.Pair(1886156915, -1936341012), Databases: []string{"other"}},
		{Name: "background-leader", Key: lockkey.BackgroundLeader()},
	}
	if diff := cmp.Diff(want, eu.Locks, cmp.AllowUnexported(lockkey.Key{})); diff != "" {
		t.Errorf("locks (-want +got):\n%s", diff)
	}
	if len(us.Locks) != 1 || us.Locks[0].Name != config.DefaultLock || us.Locks[0].Key != lockkey.BackgroundLeader() {
		t.Errorf("a target without locks watches %+v, want the background leader's", us.Locks)
	}
	for _, tc := range []struct {
		target         config.Target
		host, password string
	}{{eu, "eu.example", "secret"}, {us, "us.example", "password"}} {
		conn, err := tc.target.Source.ConnConfig()
		if err != nil || conn.Host != tc.host || conn.Password != tc.password {
			t.Errorf("%s: %v, host %q, password of %d bytes", tc.target.Name, err, conn.Host, len(conn.Password))
		}
	}
}

// Load reports all mistakes at once, each with its file and line, and without secrets.
func TestEachMistakeIsReportedWithItsLine(t *testing.T) {
	t.Setenv("EMPTY_VARIABLE", "")
	const good = "  - {name: a, dsn: 'host=h'}\n"
	const lock = "targets:\n  - name: a\n    dsn: host=h\n    locks:\n"
	for name, tc := range map[string]struct {
		content string
		want    []string
	}{
		"empty":             {"", []string{":1: the file is empty"}},
		"no targets":        {"poll_interval: 1s\n", []string{":1: targets: want at least one"}},
		"no mapping":        {"- a\n", []string{":1: the file: want a mapping"}},
		"not YAML":          {"targets:\n\t- password: S3CRET\n", []string{": line 2: invalid YAML"}},
		"alias of a secret": {"targets:\n  - name: a\n    dsn: *S3CRET\n", []string{": invalid YAML"}},
		"two documents": {
			"targets:\n" + good + "---\ntargets: []\n",
			[]string{":3: want one YAML document, but a second one starts here"},
		},
		"end of a document": {"targets:\n" + good + "---\nx: [\n", []string{": line 4: invalid YAML"}},
		"unknown key": {
			"targetz: []\ntargets:\n" + good,
			[]string{":1: targetz: unknown key, want one of check_interval, poll_interval, poll_timeout, targets"},
		},
		"key twice": {
			"poll_interval: 1s\npoll_interval: 2s\ntargets:\n" + good,
			[]string{":2: poll_interval is set twice"},
		},
		"duration": {
			"poll_interval: 5\ntargets:\n" + good,
			[]string{`:1: poll_interval: "5": want a duration of 1ms or more, such as 5s`},
		},
		"negative duration": {"poll_timeout: -1s\ntargets:\n" + good, []string{`:1: poll_timeout: "-1s": want`}},
		"no list":           {"targets: {name: a}\n", []string{":1: targets: want a list"}},
		"no name":           {"targets:\n  - dsn: host=h\n", []string{":2: targets[0].name is missing"}},
		"name twice": {
			"targets:\n" + good + good,
			[]string{`:3: targets[1].name: another target already has the name "a"`},
		},
		"no dsn": {"targets:\n  - name: a\n", []string{":2: targets[0]: dsn or dsn_file is missing"}},
		"both": {
			"targets:\n  - name: a\n    dsn: host=h\n    dsn_file: /f\n",
			[]string{":2: targets[0]: set dsn or dsn_file, not both"},
		},
		"empty dsn": {"targets:\n  - name: a\n    dsn: ''\n", []string{":3: targets[0].dsn is empty"}},
		"bad dsn": {
			"targets:\n  - name: a\n    dsn: 'host=h password = S3CRET port=abc'\n",
			[]string{":3: targets[0].dsn: malformed connection string: invalid port"},
		},
		"dsn is a list": {
			"targets:\n  - name: a\n    dsn: [S3CRET]\n",
			[]string{":3: targets[0].dsn: want a single value"},
		},
		"no such file": {
			"targets:\n  - name: a\n    dsn_file: /no/such/file\n",
			[]string{":3: targets[0].dsn_file: " + userinput.OpenError("/no/such/file")},
		},
		"password file and command": {
			"targets:\n  - name: a\n    dsn: host=h\n    password_file: /f\n    password_command: [cat, /f]\n",
			[]string{":5: targets[0].password_command: set a password file or a command, not both"},
		},
		"command is a string": {
			"targets:\n  - name: a\n    dsn: host=h\n    password_command: cat /f\n",
			[]string{":4: targets[0].password_command: want a list"},
		},
		"empty command": {
			"targets:\n  - name: a\n    dsn: host=h\n    password_command: []\n",
			[]string{":4: targets[0].password_command: want the command and its arguments, such as"},
		},
		"secret as a command": {
			"targets:\n  - name: a\n    dsn: host=h\n    password_command: [S3CRET]\n",
			[]string{":4: targets[0].password_command: " + exec.ErrNotFound.Error()},
		},
		"secret as a file": {
			"targets:\n  - name: a\n    dsn: host=h\n    password_file: S3CRET\n",
			[]string{":4: targets[0].password_file: cannot read the file (its name is hidden"},
		},
		"unset variable": {
			"targets:\n  - name: a\n    dsn: ${NO_SUCH_VARIABLE}\n",
			[]string{":3: targets[0].dsn: the environment variable NO_SUCH_VARIABLE is not set"},
		},
		"empty variable": {
			"targets:\n  - name: a\n    dsn: ${EMPTY_VARIABLE}\n",
			[]string{":3: targets[0].dsn is empty"},
		},
		"bad label": {
			"targets:\n  - name: a\n    dsn: host=h\n    labels: {a-b: c, __x: y}\n",
			[]string{":4: targets[0].labels.a-b: invalid label name", "targets[0].labels.__x: invalid label name"},
		},
		"reserved label": {
			"targets:\n  - name: a\n    dsn: host=h\n    labels:\n      lock: c\n",
			[]string{":5: targets[0].labels.lock: the exporter or Prometheus already uses this label"},
		},
		"lock with an empty name": {
			lock + "      - {name: '', key: 1/2}\n",
			[]string{":5: targets[0].locks[0].name is missing"},
		},
		"two keys alone": {
			lock + "      - {key: 1/2}\n      - {key: 3}\n",
			[]string{":6: targets[0].locks[1]: a key alone means the default election, which the target already has"},
		},
		"key alone before the default election": {
			lock + "      - {key: 1/2}\n      - {election: ''}\n",
			[]string{`:6: targets[0].locks[1].election: another lock of the target already has the name "background-leader"`},
		},
		"lock with databases only": {
			lock + "      - {databases: [app]}\n",
			[]string{`:5: targets[0].locks[0]: set election ("" is the default one), or key`},
		},
		"lock without key": {
			lock + "      - {name: l}\n",
			[]string{":5: targets[0].locks[0].key is missing"},
		},
		"bad key": {
			lock + "      - {name: l, key: plexsphere/1}\n",
			[]string{":5: targets[0].locks[0].key: "},
		},
		"lock twice": {
			lock + "      - {name: l, key: 1}\n      - {name: l, key: 2}\n",
			[]string{`:6: targets[0].locks[1].name: another lock of the target already has the name "l"`},
		},
		"bad election": {
			lock + "      - {election: Billing}\n",
			[]string{`:5: targets[0].locks[0].election: lockkey: invalid name "Billing"`},
		},
		"election twice": {
			lock + "      - {election: billing}\n      - {election: billing}\n",
			[]string{":6: targets[0].locks[1].election: another lock of the target already has the name"},
		},
		"election and name": {
			lock + "      - {election: billing, name: l, key: 1}\n      - {name: mail, election: mail}\n",
			[]string{
				":5: targets[0].locks[0]: set election or name, not both",
				":6: targets[0].locks[1]: set election or name, not both",
			},
		},
		"empty database": {
			lock + "      - {name: l, key: 1, databases: ['']}\n",
			[]string{":5: targets[0].locks[0].databases[0] is empty"},
		},
		"several at once": {
			"poll_interval: x\ntargets:\n  - name: a\n    dsm: host=h\n    locks: [{name: l}]\n",
			[]string{
				":1: poll_interval", ":4: targets[0].dsm: unknown key", ":5: targets[0].locks[0].key is missing",
				":3: targets[0]: dsn or dsn_file is missing",
			},
		},
		"merge of an anchor": {
			"targets:\n  - &a {name: a, dsn: host=h}\n  - *a\n",
			[]string{`:2: targets[1].name: another target already has the name "a"`},
		},
	} {
		t.Run(name, func(t *testing.T) {
			path := userinput.File(t, tc.content)
			_, err := config.Load(path)
			if err == nil {
				t.Fatal("no error")
			}
			for _, want := range tc.want {
				if !strings.Contains(err.Error(), path+want) && !strings.Contains(err.Error(), want) {
					t.Errorf("error %v\nwant %s in it", err, want)
				}
			}
			if lines := strings.Count(err.Error(), "\n") + 1; lines != len(tc.want) {
				t.Errorf("%d lines, want %d: %v", lines, len(tc.want), err)
			}
			if strings.Contains(err.Error(), "S3CRET") {
				t.Errorf("the error contains a secret: %v", err)
			}
		})
	}
	if _, err := config.Load("/no/such/file"); err == nil ||
		!strings.Contains(err.Error(), "--config.file: "+userinput.OpenError("/no/such/file")) {
		t.Errorf("a missing file: %v", err)
	}
}

// A reload must not restart the watcher of such a target. Its later errors name the file and the key.
func TestTargetStaysEqualWhenItsLineChanges(t *testing.T) {
	path := userinput.File(t, "targets:\n"+
		"  - name: a\n    dsn: host=h\n    password_file: "+userinput.File(t, "x")+"\n"+
		"  - name: b\n    dsn_file: "+userinput.File(t, "host=h")+"\n")
	before, err := config.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	moved := strings.Replace("# a line\n"+string(content), "targets:\n", "targets:\n  - {name: new, dsn: host=h}\n", 1)
	if err := os.WriteFile(path, []byte(moved), 0o600); err != nil {
		t.Fatal(err)
	}
	after, err := config.Load(path)
	if diff := cmp.Diff(before.Targets, after.Targets[1:], cmp.AllowUnexported(lockkey.Key{})); err != nil || diff != "" {
		t.Errorf("%v, targets that moved (-before +after):\n%s", err, diff)
	}
	for i, key := range []string{"password_file", "dsn_file"} {
		source := before.Targets[i].Source
		for _, file := range []*connstring.File{&source.PasswordFile, &source.DSNFile} {
			if file.Path != "" {
				file.Path = "/no/such/file"
			}
		}
		if _, err := source.ConnConfig(); err == nil ||
			!strings.HasPrefix(err.Error(), path+": "+key+": "+userinput.OpenError("/no/such/file")) {
			t.Errorf("%v; want the file and %s in it", err, key)
		}
	}
}

// Load must not crash, whatever the file contains.
func FuzzLoad(f *testing.F) {
	f.Add("targets: [{name: a, dsn: host=h, locks: [{name: l, key: 1}]}]")
	f.Add("targets:\n  - &x {name: a}\n  - *x\n")
	f.Add("? [a]\n: b\n")
	f.Fuzz(func(t *testing.T, content string) {
		c, err := config.Load(userinput.File(t, content))
		if err == nil && len(c.Targets) == 0 {
			t.Error("a configuration without a target, and no error")
		}
	})
}

func TestEnvironmentSelectsElection(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", "host=h")
	for election, want := range map[string]lockwatch.Lock{
		"":        {Name: "background-leader", Key: lockkey.BackgroundLeader()},
		"billing": {Name: "background-leader/billing", Key: lockkey.Pair(1886156915, -1936341012)},
	} {
		t.Setenv("LEADER_EXPORTER_ELECTION", election)
		c, err := config.Load("")
		if err != nil || cmp.Diff([]lockwatch.Lock{want}, c.Targets[0].Locks, cmp.AllowUnexported(lockkey.Key{})) != "" {
			t.Errorf("election %q: %+v, %v; want %+v", election, c, err, want)
		}
	}
	t.Setenv("LEADER_EXPORTER_ELECTION", "Billing")
	if _, err := config.Load(""); err == nil || !strings.HasPrefix(err.Error(), "LEADER_EXPORTER_ELECTION: ") {
		t.Errorf("an invalid election: %v", err)
	}
}

func TestExampleInTheDocumentationIsValid(t *testing.T) {
	shown := manual.Block(t, "yaml", "password_file: /run/secrets/monitor")
	shown = strings.ReplaceAll(shown, "/run/secrets/monitor", userinput.File(t, "secret"))
	c, err := config.Load(userinput.File(t, shown))
	if err != nil || len(c.Targets) != 1 || len(c.Targets[0].Locks) != 1 ||
		c.Targets[0].Locks[0].Key != lockkey.BackgroundLeader() {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestVariablesThatTheFileDoesNotUseAreNamed(t *testing.T) {
	for name, value := range map[string]string{
		"DSN": "host=i", "DSN_FILE": userinput.File(t, "host=h"), "PASSWORD_FILE": "/password", "PASSWORD_COMMAND": "true",
	} {
		t.Setenv("LEADER_EXPORTER_"+name, value)
	}
	c, err := config.Load(userinput.File(t, "# not ${LEADER_EXPORTER_DSN}\n"+
		"targets: [{name: a, dsn_file: '${LEADER_EXPORTER_DSN_FILE}'}]"))
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"LEADER_EXPORTER_PASSWORD_FILE", "LEADER_EXPORTER_PASSWORD_COMMAND", "LEADER_EXPORTER_DSN"}
	if diff := cmp.Diff(want, c.IgnoredVariables); diff != "" {
		t.Errorf("ignored variables (-want +got):\n%s", diff)
	}
}

// White space around a connection string or a variable is not a part of it. In a password file, only the last
// newline is not.
func TestWhiteSpaceAroundSecretsIsRemoved(t *testing.T) {
	const dsn = " \n postgres://u:secret@h/db?application_name=api \r\n"
	t.Setenv("LEADER_EXPORTER_DSN", " \n")
	t.Setenv("PLEXSPHERE_DSN", dsn)
	t.Setenv("SECRET", "secret\n")
	for name, content := range map[string]string{
		"environment":          "",
		"variable in the file": "targets: [{name: a, dsn: '${PLEXSPHERE_DSN}'}]",
		"variable in a string": "targets: [{name: a, dsn: 'postgres://u:${SECRET}@h/db?application_name=api'}]",
		"dsn_file":             "targets: [{name: a, dsn_file: " + userinput.File(t, dsn) + "}]",
	} {
		path := ""
		if content != "" {
			path = userinput.File(t, content)
		}
		loaded, err := config.Load(path)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		c, err := loaded.Targets[0].Source.ConnConfig()
		if err != nil || c.User != "u" || c.Password != "secret" || c.RuntimeParams["application_name"] != "api" {
			t.Errorf("%s: %v, user %q, password of %d bytes, %q", name, err, c.User, len(c.Password), c.RuntimeParams)
		}
	}
	t.Setenv("LEADER_EXPORTER_PASSWORD_FILE", userinput.File(t, " a b \n")+"\n")
	source, err := connstring.FromEnvironment()
	if err != nil {
		t.Fatal(err)
	}
	if c, err := source.ConnConfig(); err != nil || c.Password != " a b " {
		t.Errorf("password %q, %v; want the spaces of the file", c.Password, err)
	}
}
