package main

import (
	"archive/zip"
	"io/fs"
	"maps"
	"os"
	"testing"
	"testing/fstest"

	"github.com/plexsphere/leader-exporter/grafana-plugin/internal/cleanenv"
)

func TestMain(m *testing.M) { cleanenv.Main(m) }

// unzip applies the umask only to folders that have no entry of their own.
func TestZipOpensEachFolderAndFileToGrafanasUser(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.CopyFS(dist, fstest.MapFS{"gpx_leader_linux_amd64": {}, "img/logo.svg": {}}); err != nil {
		t.Fatal(err)
	}
	if err := pack(); err != nil {
		t.Fatal(err)
	}

	archive, err := zip.OpenReader(id + ".zip")
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	got := make(map[string]fs.FileMode)
	for _, file := range archive.File {
		got[file.Name] = file.Mode()
	}

	want := map[string]fs.FileMode{
		id + "/":                         fs.ModeDir | 0o755,
		id + "/go_plugin_build_manifest": 0o644,
		id + "/gpx_leader_linux_amd64":   0o755,
		id + "/img/":                     fs.ModeDir | 0o755,
		id + "/img/logo.svg":             0o644,
	}
	if !maps.Equal(got, want) {
		t.Errorf("the zip file has %v; want %v", got, want)
	}
}
