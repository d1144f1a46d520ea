package stack

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestOnlyFoldersWithoutADemoAreDeleted(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("TMPDIR", folder)
	running, owner, err := newFolder()
	if err != nil {
		t.Fatal(err)
	}
	killed, killedOwner, err := newFolder()
	if err != nil {
		t.Fatal(err)
	}
	if err := killedOwner.Close(); err != nil { // as the kernel does after kill -9
		t.Fatal(err)
	}
	foreign := filepath.Join(folder, folderPrefix+"notes")
	if err := os.Mkdir(foreign, 0o700); err != nil {
		t.Fatal(err)
	}
	if deleted, err := deleteAbandoned(); err != nil || !slices.Equal(deleted, []string{killed}) {
		t.Errorf("deleted %q, %v; want %q", deleted, err, killed)
	}
	left, err := filepath.Glob(filepath.Join(folder, "*"))
	want := []string{running, foreign}
	slices.Sort(want)
	if err != nil || !slices.Equal(left, want) {
		t.Errorf("left: %q, %v; want %q", left, err, want)
	}
	if err := owner.Close(); err != nil {
		t.Error(err)
	}
}
