//go:build long && linux

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// killAtFile starts an exporter, and kills it as soon as it has a file with this suffix next to its history.
func killAtFile(t *testing.T, path, suffix string) {
	t.Helper()
	fd, err := syscall.InotifyInit1(syscall.IN_CLOEXEC | syscall.IN_NONBLOCK)
	if err != nil {
		t.Fatal(err)
	}
	changes := os.NewFile(uintptr(fd), "inotify")
	defer func() { _ = changes.Close() }()
	if _, err := syscall.InotifyAddWatch(fd, filepath.Dir(path), syscall.IN_CREATE|syscall.IN_MOVED_TO); err != nil {
		t.Fatal(err)
	}
	exporter := exec.Command("leader-exporter", "--web.listen-address=127.0.0.1:0", "--history.path="+path,
		"--history.retention=200y")
	if err := exporter.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = exporter.Process.Kill(), exporter.Wait() }()
	_ = changes.SetReadDeadline(time.Now().Add(patience))
	for names := make([]byte, 4096); !strings.Contains(string(names), filepath.Base(path)+suffix+"\x00"); {
		if _, err := changes.Read(names); err != nil {
			t.Fatalf("no file %s: %v", suffix, err)
		}
	}
}

// A kill counts if the exporter had begun the conversion, and had not finished it.
func TestLoadConversionSurvivesKills(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	const folder = "880da74"
	original := contentOf(t, histories+folder+"/history")
	left := make(map[string]int)
	for kills, try := 0, 0; kills < 50; try++ {
		if try == 2000 {
			t.Fatalf("only %d kills came in time", kills)
		}
		path := string(newTestFile(t, original))
		killAtFile(t, path, []string{".lock", ".bbolt.tmp", ".bbolt", ".tmp"}[try%4])
		if contentOf(t, path) == original {
			files, _ := filepath.Glob(path + ".*")
			left[strings.ReplaceAll(fmt.Sprint(files), path, "")]++
			kills++
		}
		requireTermsOf(t, folder, "--history.path="+path)
		t.Run("restart", func(t *testing.T) {
			requireTermsOf(t, folder, "--url="+startExporter(t, "--history.path="+path, "--history.retention=200y").url)
		})
		requireTermsOf(t, folder, "--history.path="+path)
		files, _ := filepath.Glob(path + ".*")
		if len(files) != 2 || contentOf(t, path+".bbolt") != original || contentOf(t, path) == original {
			t.Fatalf("the conversion did not finish, or did not keep the original: %q", files)
		}
	}
	t.Log("files that the kills left:", left)
}
