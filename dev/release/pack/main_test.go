package main

import (
	"archive/zip"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/cleanenv"
)

func TestMain(m *testing.M) { cleanenv.Main(m) }

// The test of a whole release builds for Windows only with ALL_PLATFORMS.
func TestZipForWindowsHasTheTimeOfTheCommit(t *testing.T) {
	t.Setenv("SOURCE_DATE_EPOCH", "1798000000")
	dist := t.TempDir()
	folder := filepath.Join(dist, "bin", "windows_amd64")
	if err := errors.Join(os.MkdirAll(folder, 0o755),
		os.WriteFile(filepath.Join(folder, "leader-exporter.exe"), []byte("program"), 0o600),
		run(dist, "1.2.3", []string{"../../../LICENSE", "../../../examples"}),
	); err != nil {
		t.Fatal(err)
	}
	const name = "leader-exporter-1.2.3.windows-amd64"
	files, err := zip.OpenReader(filepath.Join(dist, name+".zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer files.Close()
	if content, err := fs.ReadFile(files, name+"/leader-exporter.exe"); string(content) != "program" {
		t.Errorf("the program is %q: %v", content, err)
	}
	for _, path := range []string{"LICENSE", "examples/python/replica.py"} {
		if content, err := fs.ReadFile(files, name+"/"+path); len(content) == 0 {
			t.Errorf("%s is missing or empty: %v", path, err)
		}
	}
	for _, file := range files.File {
		if file.Modified.Unix() != 1798000000 {
			t.Errorf("%s has the time %v", file.Name, file.Modified)
		}
	}
}
