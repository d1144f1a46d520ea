//go:build long

// Package package_test installs the packages on a Debian that it boots in a container.
package package_test

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// built returns the path of the only package in dist that matches the pattern.
func built(t *testing.T, pattern string) string {
	t.Helper()
	found, err := filepath.Glob("../../../dist/" + pattern)
	if err != nil || len(found) != 1 {
		t.Fatalf("%s: %v, %v; run make test-packages", pattern, found, err)
	}
	path, err := filepath.Abs(found[0])
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func TestPackagedFilesAreTheSameInAllFormats(t *testing.T) {
	t.Parallel()
	// What each distribution has in a place of its own.
	moved := strings.NewReplacer("/zsh/vendor-completions/", "/zsh/site-functions/")
	onlyInOne := regexp.MustCompile(`^/usr/share/(lintian/.*|licenses/.*|doc/.*/changelog\.Debian\.gz)$`)
	list := func(text string) (files []string) {
		for line := range strings.Lines(text) {
			name := moved.Replace(strings.TrimPrefix(strings.TrimSpace(line), "."))
			if !strings.HasSuffix(name, "/") && name != "/etc/leader-exporter" && !onlyInOne.MatchString(name) {
				files = append(files, name)
			}
		}
		return files
	}
	shared := host(t, "cat", "dev/compat/testdata/baseline/share.txt")
	for _, machine := range [][2]string{{"amd64", "x86_64"}, {"arm64", "aarch64"}} {
		if machine[0] != runtime.GOARCH && os.Getenv("ALL_PLATFORMS") == "" {
			continue
		}
		deb, rpm := built(t, "*_"+machine[0]+".deb"), built(t, "*."+machine[1]+".rpm")
		inDeb := list(host(t, "sh", "-c", `dpkg-deb --fsys-tarfile "$0" | tar -t | sort`, deb))
		inRPM := list(host(t, "sh", "-c", `rpm -qlp "$0" | sort`, rpm))
		if diff := cmp.Diff(inDeb, inRPM); diff != "" || len(inDeb) < 10 {
			t.Errorf("%s (-deb +rpm):\n%s", machine[0], diff)
		}
		for name := range strings.FieldsSeq(shared) {
			if !slices.Contains(inDeb, "/usr/share/leader-exporter/"+name) {
				t.Errorf("%s: the packages lack %s", machine[0], name)
			}
		}
		if out := host(t, "lintian", "--allow-root", "--fail-on=error,warning", deb); out != "" {
			t.Errorf("lintian:\n%s", out)
		}
	}
}

// A replica leads in the database app of a machine with PostgreSQL. The test does what a newcomer does.
func TestPackagedExporterOnDebian(t *testing.T) {
	t.Parallel()
	folder := rig.Commands(t)
	host(t, "cp", built(t, "*_amd64.deb"), built(t, "*.x86_64.rpm"), folder)
	m := boot(t, folder)
	m.run(t, `runuser -u postgres -- createdb app
		systemd-run --uid=postgres --setenv=PLEXSPHERE_DSN='host=/var/run/postgresql dbname=app' \
			/packages/plexsphere-demo replica --name=api`)

	begin := time.Now()
	message := m.run(t, "apt-get install --yes /packages/*.deb")
	grant := regexp.MustCompile(`(?m)^ +sudo -u postgres (createuser .*\w)`).FindStringSubmatch(message)
	if grant == nil {
		t.Fatalf("the installation does not say how to give the exporter a role:\n%s", message)
	}
	m.run(t, "runuser -u postgres -- "+grant[1])
	wait(t, "the status page says who leads", m.shows("/", `api leads<`))
	t.Logf("from apt to a page that says who leads: %v", time.Since(begin).Round(time.Second))

	for _, metric := range []string{
		`leader_lock_up{target="local"} 1`,
		`leader_lock_held{datname="app",election="",lock="background-leader",target="local"} 1`,
		"process_start_time_seconds 1", "process_resident_memory_bytes ", "go_goroutines ",
	} {
		if !strings.Contains(m.get("/metrics"), "\n"+metric) {
			t.Errorf("the metrics lack %s", metric)
		}
	}
	m.testSandbox(t)
	m.testOwnUnit(t)
	m.testMistake(t)
	m.testLatePassword(t)
	m.testTakenPort(t)
	m.testChangedFlag(t)
	m.testUpgrade(t)
	m.testRemoval(t)
	m.testRPM(t)
}

// shows returns a condition for wait: a page matches the pattern.
func (m machine) shows(path, pattern string) func() (string, bool) {
	return func() (string, bool) {
		text := m.get(path)
		return text, regexp.MustCompile(pattern).MatchString(text)
	}
}

// systemd finds no fault in the unit, and passwords in the configuration are safe.
func (m machine) testSandbox(t *testing.T) {
	if out := m.run(t, "systemd-analyze verify leader-exporter.service"); out != "" {
		t.Errorf("systemd-analyze verify: %s", out)
	}
	m.run(t, "systemd-analyze security --offline=true --threshold=20 leader-exporter.service") // 2.0
	m.run(t, "runuser -u leader-exporter -- leader-exporter check --config.file="+configuration)
	m.run(t, `cd /etc/leader-exporter; echo secret >password
		sed '/# - name: prod/,$ s/# //' leader-exporter.yml >both.yml
		runuser -u leader-exporter -- leader-exporter --config.check --config.file=both.yml | grep '2 targets'
		rm both.yml password`)
	if out, err := m.try("runuser -u nobody -- cat " + configuration); err == nil {
		t.Errorf("every user can read the configuration:\n%s", out)
	}
}

// The manual's connection string has a %, which has a meaning in a unit file.
func (m machine) testOwnUnit(t *testing.T) {
	_, page := manual.Page(t, "In systemd's `Environment=`")
	advice := regexp.MustCompile("`Environment=`, write `(.+)`\\sas `(.+)`").FindStringSubmatch(page)
	dsn := regexp.MustCompile(`export LEADER_EXPORTER_DSN='(.*%.*)'`).FindStringSubmatch(page)
	if advice == nil || dsn == nil {
		t.Fatalf("the page has the advice %q and the connection string %q", advice, dsn)
	}

	got := m.run(t, `cat >/run/systemd/system/own.service <<'END'
[Service]
Type=oneshot
Environment=LEADER_EXPORTER_DSN=`+strings.ReplaceAll(dsn[1], advice[1], advice[2])+`
ExecStart=env
StandardOutput=file:/run/environment
END
		systemctl start own; cat /run/environment`)
	if !strings.Contains(got, "LEADER_EXPORTER_DSN="+dsn[1]+"\n") {
		t.Errorf("the service does not get %s:\n%s", dsn[1], got)
	}
}

const configuration = "/etc/leader-exporter/leader-exporter.yml"

// Without a connection string, each start fails, and the log says what is wrong. A stop ends the attempts.
func (m machine) testMistake(t *testing.T) {
	m.run(t, "sed -i.good /dsn:/d "+configuration)
	m.run(t, "! systemctl restart leader-exporter") // it tells the administrator at once

	// Both also return while systemd waits for its next attempt. A timeout has the exit code 124.
	m.run(t, "timeout 60 systemctl start leader-exporter && exit 1; test $? -ne 124")
	m.run(t, "timeout 120 dpkg --install /packages/*.deb")

	m.run(t, "systemctl stop leader-exporter; systemctl is-active leader-exporter | grep -xE 'inactive|failed'")
	log := m.run(t, "journalctl --unit=leader-exporter --output=cat")
	if !regexp.MustCompile(configuration + `:\d+: targets\[0\]: dsn or dsn_file is missing`).MatchString(log) {
		t.Errorf("the log does not say what is wrong:\n%s", log)
	}

	m.run(t, "systemctl reset-failed") // so many quick starts would reach systemd's rate limit
	m.run(t, "mv "+configuration+".good "+configuration+"; systemctl restart leader-exporter")
}

// After a reboot, an agent may write the password later than the exporter starts.
func (m machine) testLatePassword(t *testing.T) {
	m.run(t, `sed -i.good '/^    dsn:/ a\    password_file: /run/password' `+configuration)
	m.run(t, "! systemctl restart leader-exporter")

	m.run(t, "echo secret >/run/password; chmod a+r /run/password")
	wait(t, "the exporter starts by itself", m.shows("/metrics", `leader_lock_up\{target="local"\} 1`))

	m.run(t, "mv "+configuration+".good "+configuration)
}

// If something else uses the port, the exporter starts as soon as it is free.
func (m machine) testTakenPort(t *testing.T) {
	m.run(t, `systemctl stop leader-exporter
		systemd-run --unit=other runuser -u leader-exporter -- leader-exporter --config.file=`+configuration)
	wait(t, "another program uses the port", m.shows("/-/ready", "ready"))
	m.run(t, "! systemctl start leader-exporter; systemctl stop other")
	m.run(t, "until systemctl is-active --quiet leader-exporter; do sleep 0.1; done")
}

// The example in the unit protects the port, with the command that the manual gives after the edit.
func (m machine) testChangedFlag(t *testing.T) {
	const edit = "`sudo systemctl edit leader-exporter`"
	_, page := manual.Page(t, edit)
	apply := regexp.MustCompile(edit + "[^.`]*`sudo (.+?)`").FindStringSubmatch(page)
	if apply == nil {
		t.Fatal("the manual does not say how to apply the edit")
	}

	// These commands do what systemctl edit does, which needs a terminal.
	const folder = "/etc/systemd/system/leader-exporter.service.d"
	m.run(t, "mkdir "+folder+"; sed -n 's/^#   //p' /lib/systemd/system/leader-exporter.service >"+folder+"/override.conf")
	m.run(t, "systemctl daemon-reload; systemctl reset-failed; "+apply[1])

	const listensOnLoopback = "0100007F:49AD 00000000:0000 0A" // 127.0.0.1:18861
	if sockets := m.run(t, "cat /proc/net/tcp"); !strings.Contains(sockets, listensOnLoopback) {
		t.Errorf("after %s, the exporter does not listen on loopback alone:\n%s", apply[1], sockets)
	}

	m.run(t, "rm -r "+folder+"; systemctl daemon-reload")
}

// An upgrade keeps the edited configuration and the history. It restarts the exporter, unless that is disabled.
func (m machine) testUpgrade(t *testing.T) {
	m.run(t, "sed -i 's/name: local/name: edited/' "+configuration+"; systemctl reload leader-exporter")
	wait(t, "the reloaded configuration applies", m.shows("/metrics", `leader_lock_up\{target="edited"\} 1`))
	upgrade := func(version string) {
		m.run(t, `dpkg-deb -R /packages/*.deb /tmp/new
			sed -i 's/^Version: .*/Version: `+version+`/' /tmp/new/DEBIAN/control
			dpkg-deb -Znone -b /tmp/new /tmp/new.deb; rm -r /tmp/new
			apt-get install --yes /tmp/new.deb`)
	}
	const pid = "systemctl show --property=MainPID leader-exporter"
	before := m.run(t, pid)
	upgrade("1000")
	if after := m.run(t, pid); after == before {
		t.Error("the upgrade did not restart the exporter")
	}
	wait(t, "the edited configuration applies", m.shows("/metrics", `leader_lock_up\{target="edited"\} 1`))
	wait(t, "the history has the terms from before", m.shows("/api/v1/terms", `"target":"local"`))

	m.run(t, "systemctl disable --now leader-exporter")
	upgrade("1001")
	m.run(t, "! systemctl is-active leader-exporter")
}

// Removing the package keeps the configuration and the history. Purging it deletes them, and the user.
func (m machine) testRemoval(t *testing.T) {
	m.run(t, "systemctl enable --now leader-exporter; apt-get remove --yes leader-exporter")
	m.run(t, "! systemctl is-active leader-exporter")
	m.run(t, "apt-get install --yes /packages/*.deb")
	wait(t, "the edited configuration applies", m.shows("/metrics", `leader_lock_up\{target="edited"\} 1`))
	wait(t, "the history has the terms from before", m.shows("/api/v1/terms", `"target":"local"`))

	m.run(t, "apt-get purge --yes leader-exporter")
	m.run(t, "! getent passwd leader-exporter")
	if left := m.run(t, "find / -xdev -name '*leader-exporter*'"); left != "" {
		t.Errorf("after purging, these files are left:\n%s", left)
	}
}

// The container has no Fedora, but rpm runs the same scripts on Debian.
func (m machine) testRPM(t *testing.T) {
	message := m.run(t, "rpm --install --nodeps /packages/*.rpm")
	start := regexp.MustCompile(`(?m)^ +sudo (systemctl .*\w)`).FindStringSubmatch(message)
	if start == nil {
		t.Fatalf("the installation does not say how to start the exporter:\n%s", message)
	}
	m.run(t, start[1])
	wait(t, "the status page says who leads", m.shows("/", `api leads<`))
	m.run(t, "sed -i 's/name: local/name: edited/' "+configuration+"; rpm --upgrade --force --nodeps /packages/*.rpm")
	wait(t, "the edited configuration applies", m.shows("/metrics", `leader_lock_up\{target="edited"\} 1`))
	m.run(t, "rpm --erase leader-exporter; test -s "+configuration+".rpmsave; test -s /var/lib/leader-exporter/history")
	m.run(t, "! systemctl is-active leader-exporter")
}

// The bytes depend on the commit only, not on the times and the modes of the files.
func TestPackagedBytesAreReproducible(t *testing.T) {
	const sums = "sha256sum dist/*.deb dist/*.rpm"
	before := host(t, "sh", "-c", sums)

	// The copy has the checkout's version and its uncommitted changes, but new times and other modes.
	folder := t.TempDir()
	host(t, "sh", "-ec", `
		git clone --quiet --no-checkout . "$0"
		git ls-files -z --cached --others --exclude-standard |
			tar --create --null --ignore-failed-read --files-from=- bin/nfpm | tar --extract --touch --directory="$0"
		cd "$0"
		git reset --quiet
		chmod -R g+w deploy dashboards LICENSE
		make --old-file=bin/nfpm packages`, folder)

	if diff := cmp.Diff(before, host(t, "sh", "-c", `cd "$0" && `+sums, folder)); diff != "" {
		t.Errorf("the second build differs (-first +second):\n%s", diff)
	}
}
