//go:build long

package package_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
)

// localRepository makes apt offer only a package haproxy. Its installation records whether it may start a service.
const localRepository = `
	mkdir -p /repository /build/DEBIAN /build/usr/sbin
	printf 'Package: haproxy\nVersion: 1\nArchitecture: all\nMaintainer: test\nDescription: test\n' >/build/DEBIAN/control
	printf '#!/bin/sh\n/usr/sbin/policy-rc.d haproxy start; echo $? >/policy\n' >/build/DEBIAN/postinst
	chmod 755 /build/DEBIAN/postinst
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
