//go:build long

package package_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
)

// localRepository makes apt offer only a package haproxy. Its installation records whether it may start a service, and
// enables one with the commands that Debian's packages use.
const localRepository = `
	mkdir -p /repository /build/DEBIAN /build/usr/sbin /build/etc/init.d /build/usr/lib/systemd/system
	printf 'Package: haproxy\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n' >/build/DEBIAN/control
	printf '%s\n' '[Service]' ExecStart=/usr/sbin/haproxy '[Install]' WantedBy=multi-user.target \
		>/build/usr/lib/systemd/system/haproxy.service
	printf '%s\n' '#!/bin/sh' '### BEGIN INIT INFO' '# Provides: haproxy' '# Default-Start: 2 3 4 5' '### END INIT INFO' \
		>/build/etc/init.d/haproxy
	printf '%s\n' '#!/bin/sh' '/usr/sbin/policy-rc.d haproxy start; echo $? >/policy' 'update-rc.d haproxy defaults' \
		'! deb-systemd-helper -q was-enabled haproxy.service || deb-systemd-helper enable haproxy.service' \
		>/build/DEBIAN/postinst
	printf '%s\n' '#!/bin/sh' '[ "$1" = purge ] || exit 0' 'update-rc.d haproxy remove' \
		'deb-systemd-helper purge haproxy.service' >/build/DEBIAN/postrm
	chmod 755 /build/DEBIAN/post*
	cp /bin/true /build/usr/sbin/haproxy
	dpkg-deb --build /build /repository/haproxy.deb
	cd /repository
	cp /build/DEBIAN/control Packages
	printf 'Filename: haproxy.deb\nSize: %s\n' $(stat -c %s haproxy.deb) >>Packages
	printf 'SHA256: %.64s\n' "$(sha256sum haproxy.deb)" >>Packages
	rm -f /etc/apt/sources.list.d/*
	echo 'deb [trusted=yes] copy:/repository /' >/etc/apt/sources.list`

// A new virtual machine updates itself, while its user runs make demo.
func TestPackagedProgramsAreInstalledOnceAptIsFree(t *testing.T) {
	m := boot(t, strings.TrimSpace(host(t, "realpath", "dev/tools")))
	m.run(t, localRepository)

	for _, lock := range []string{"lib/apt/lists/lock", "lib/dpkg/lock-frontend", "cache/apt/archives/lock"} {
		unlock := m.lock(t, "/var/"+lock)
		m.run(t, "rm -f /log /code /policy; (set +e; /packages/setup.sh haproxy; echo $? >/code) >/log 2>&1 &")
		wait(t, "the set-up waits for "+lock, func() (string, bool) {
			log, _ := m.try("cat /log")
			return log, strings.Contains(log, "setup: waiting")
		})
		if lock != "cache/apt/archives/lock" { // whoever installs a package holds one of the others too
			m.run(t, "test ! -e /usr/sbin/policy-rc.d")
		}

		unlock()
		wait(t, "the set-up succeeds after "+lock, func() (string, bool) {
			log, err := m.try("cat /log; grep -qx 0 /code")
			return log, err == nil
		})
		m.run(t, "grep -qx 101 /policy; test ! -e /usr/sbin/policy-rc.d; dpkg --purge haproxy")
	}

	// Any other error of apt ends the set-up at once.
	out, err := m.try("/packages/setup.sh pgbouncer")
	if err == nil || strings.Contains(out, "waiting") || !strings.Contains(out, "could not install pgbouncer") {
		t.Errorf("a package that apt does not have: %v\n%s", err, out)
	}
	m.run(t, "test ! -e /usr/sbin/policy-rc.d")
}

// Debian's Node.js is too old for the plugin, so the set-up must not install it.
func TestPackagedNodeIsNotInstalled(t *testing.T) {
	m := boot(t, strings.TrimSpace(host(t, "realpath", "dev/tools")))

	out, err := m.try("/packages/setup.sh node")
	if err == nil || !strings.Contains(out, "Node.js 26 or newer is needed") || strings.Contains(out, "installing") {
		t.Errorf("a machine without Node.js: %v\n%s", err, out)
	}
}

func TestPackagedServersDoNotStartAtBoot(t *testing.T) {
	m := boot(t, strings.TrimSpace(host(t, "realpath", "dev/tools")))
	m.run(t, localRepository)
	const links = "find /etc/systemd/system /etc/rc2.d -name haproxy.service -o -name 'S??haproxy'"

	for _, step := range []struct {
		name, script string
		links        int
	}{
		{"the set-up", "/packages/setup.sh haproxy", 0},
		{"an upgrade", "apt-get -y reinstall haproxy", 0},
		{"the user's installation", "dpkg --purge haproxy; apt-get -y install haproxy", 2},
		{"the set-up of a server that was enabled", "dpkg --remove haproxy; /packages/setup.sh haproxy", 2},
		{"the set-up without systemd", `dpkg --purge haproxy; mv /usr/bin/systemctl /usr/sbin
			/packages/setup.sh haproxy`, 0},
	} {
		out := m.run(t, step.script)
		if got := strings.Fields(m.run(t, links)); len(got) != step.links {
			t.Errorf("after %s: %q, want %d links\n%s", step.name, got, step.links, out)
		}
	}
}

func TestPackagedProgramsAreInstalledWithSudoOnlyAfterAYes(t *testing.T) {
	m := boot(t, strings.TrimSpace(host(t, "realpath", "dev/tools")))
	m.run(t, localRepository)
	m.run(t, "useradd -m user; echo 'user ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/user")
	const (
		setup      = "runuser -u user /packages/setup.sh haproxy"
		atTerminal = "script -qec '" + setup + "' /dev/null"
		question   = "[y/N]"
	)

	for script, questions := range map[string]int{
		"echo n | " + atTerminal: 1,
		"echo | " + atTerminal:   1,
		"echo y | " + setup:      0,
		"mv /usr/bin/sudo /; trap 'mv /sudo /usr/bin' EXIT; echo y | " + atTerminal: 0,
	} {
		out, err := m.try(script)
		if err == nil || strings.Count(out, question) != questions || !strings.Contains(out, "Run: sudo dev/tools/") {
			t.Errorf("%s: %v\n%s", script, err, out)
		}
		m.run(t, "test ! -e /usr/sbin/haproxy")
	}

	out := m.run(t, "echo y | "+atTerminal+"; test -e /usr/sbin/haproxy")
	if strings.Count(out, question) != 1 || !strings.Contains(out, "needed: haproxy") {
		t.Errorf("want one question that names the package:\n%s", out)
	}
}

// lock locks a file of the machine, as apt does.
func (m machine) lock(t *testing.T, path string) (unlock func()) {
	t.Helper()
	file, err := os.OpenFile(fmt.Sprintf("/proc/%s/root%s", m.pid, path), os.O_CREATE|os.O_RDWR, 0o640)
	if err != nil {
		t.Fatal(err)
	}
	unlock = func() { file.Close() }
	t.Cleanup(unlock)

	if err := syscall.FcntlFlock(file.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}); err != nil {
		t.Fatal(err)
	}
	return unlock
}
