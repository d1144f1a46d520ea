package history_test

import (
	"bytes"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
)

// leaveRoot runs the rest of the test as another user, because root may write to every folder.
func leaveRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() == 0 {
		t.Setenv("TMPDIR", "/tmp")
		t.Setenv("GOTMPDIR", "")
		must(t, syscall.Seteuid(65534))
		t.Cleanup(func() { must(t, syscall.Seteuid(0)) })
	}
}

// protectFolder makes the folder of a file read-only, until the test ends or calls the function.
func protectFolder(t *testing.T, path string) (undo func()) {
	t.Helper()
	must(t, os.Chmod(filepath.Dir(path), 0o500))
	undo = func() { must(t, os.Chmod(filepath.Dir(path), 0o700)) }
	t.Cleanup(undo)
	return undo
}

func TestWritableFileInReadOnlyFolderIsEnough(t *testing.T) {
	leaveRoot(t)
	for _, test := range []struct {
		lockMode    os.FileMode // 0 for no .lock file
		cutOff, old int         // bytes that the file lacks, and terms that it still has
	}{{0, 0, 2}, {0, 1, 2}, {0o600, 20, 1}, {0o400, 0, 2}} {
		synctest.Test(t, func(t *testing.T) {
			path, content := saved(t, ended(1, 2, 1), ended(3, 4, 2))
			write(t, path, content[:len(content)-test.cutOff])
			must(t, os.Chmod(path+".lock", test.lockMode))
			if test.lockMode == 0 {
				must(t, os.Remove(path+".lock"))
			}
			unprotect := protectFolder(t, path)
			s, logs := openStore(t, path)
			requireOnlyWriter := func(lines int) {
				t.Helper()
				synctest.Wait()
				must(t, s.Err())
				same(t, "terms", inFile(t, path), all(t, s, history.Query{}))
				same(t, "lines", bytes.Count(read(t, path), []byte("\n")), lines)
				second, _ := openStore(t, path)
				wantError(t, second.Close(), "another exporter uses the file")
			}
			synctest.Wait()
			s.Record("eu", changed(open(5, 3)))
			for range 90 {
				s.Record("eu", seen(open(5, 3)))
				time.Sleep(time.Minute)
			}
			requireOnlyWriter(test.old + 2)
			same(t, "warnings", len(logs.With("keeps growing")), 1)
			unprotect()
			requireOnlyWriter(test.old + 2)
			time.Sleep(24 * time.Hour)
			requireOnlyWriter(test.old + 1)
		})
	}
}

// leaveNoRoomForACopy makes the next attempt to replace a file fail as on a full volume.
func leaveNoRoomForACopy(t *testing.T, path string) {
	t.Helper()
	must(t, os.Symlink("/dev/full", path+".tmp"))
}

func TestTermsAreAppendedIfACopyDoesNotFit(t *testing.T) {
	for content := range damagedFiles(t) {
		synctest.Test(t, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "history")
			write(t, path, []byte(content))
			leaveNoRoomForACopy(t, path)

			s, logs := openStore(t, path)
			synctest.Wait()
			s.Record("eu", changed(ended(5, 6, 3)))
			synctest.Wait()

			must(t, s.Err())
			same(t, "warnings", len(logs.With("room for a second copy")), 1)
			want := eu(ended(5, 6, 3), ended(3, 4, 2), ended(1, 2, 1))
			appended, _ := history.Read(path)
			same(t, "terms", all(t, appended, history.Query{}), want)

			synctest.Sleep(25 * time.Hour)
			same(t, "terms when there is room again", inFile(t, path), want)
			same(t, "lines", bytes.Count(read(t, path), []byte("\n")), 3)
		})
	}
}

func TestDamagedLineStaysInTheFileUntilItHasACopy(t *testing.T) {
	leaveRoot(t)
	for name, obstruct := range map[string]func(t *testing.T, path string){
		"no room for the history": leaveNoRoomForACopy,
		"no room for the line":    func(t *testing.T, path string) { leaveNoRoomForACopy(t, path+".damaged") },
		"a read-only folder":      func(t *testing.T, path string) { protectFolder(t, path) },
	} {
		synctest.Test(t, func(t *testing.T) {
			path, intact := saved(t, ended(1, 2, 1))
			typo := withTypo(t, ended(3, 4, 2))
			write(t, path, append(intact, typo[:len(typo)-1]...)) // an editor can omit the last line break
			obstruct(t, path)

			s, _ := openStore(t, path)
			synctest.Wait()
			s.Record("eu", changed(ended(5, 6, 3)))
			synctest.Wait()

			must(t, s.Err())
			appended, _ := history.Read(path)
			same(t, name+": terms", all(t, appended, history.Query{}), eu(ended(5, 6, 3), ended(1, 2, 1)))
			same(t, name+": lines with the typo", bytes.Count(read(t, path), []byte(typo)), 1)
			same(t, name+": copies", copies(t, path), []string(nil))

			must(t, os.Chmod(filepath.Dir(path), 0o700))
			synctest.Sleep(25 * time.Hour)
			same(t, name+": terms afterwards", inFile(t, path), eu(ended(5, 6, 3), ended(1, 2, 1)))
			same(t, name+": copies afterwards", copies(t, path), []string{typo})
		})
	}
}

// While it only appends, the exporter saves a term that has grown once an hour.
func TestSavingIsAsBeforeOnceThereIsRoomAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, _ := saved(t, open(1, 1))
		leaveNoRoomForACopy(t, path)
		s, logs := openStore(t, path)
		time.Sleep(25*time.Hour + 10*time.Minute)

		grown := open(1, 1)
		grown.LastSeen = grown.LastSeen.Add(time.Minute)
		s.Record("eu", seen(grown))
		synctest.Sleep(time.Minute)
		same(t, "terms after a minute", inFile(t, path), eu(grown))

		leaveNoRoomForACopy(t, path)
		time.Sleep(25 * time.Hour)
		same(t, "warnings after a second time", len(logs.With("keeps growing")), 2)
	})
}

func TestNothingIsAppendedToFormat1(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := copyOfBolt(t)
		original := read(t, path)
		leaveNoRoomForACopy(t, path)

		s, _ := openStore(t, path)
		synctest.Wait()
		wantError(t, s.Err(), syscall.ENOSPC.Error())
		same(t, "unchanged", bytes.Equal(read(t, path), original), true)
	})
}

func TestConversionWaitsForAWritableFolder(t *testing.T) {
	original := read(t, boltFile)
	leaveRoot(t)
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history")
		write(t, path, original)
		unprotect := protectFolder(t, path)
		s, _ := openStore(t, path)
		s.Record("eu", changed(ended(1, 2, 1)))
		synctest.Wait()
		wantError(t, s.Err(), "needs a writable folder")
		same(t, "unchanged", bytes.Equal(read(t, path), original), true)
		unprotect()
		must(t, s.Close())
		same(t, "terms", len(inFile(t, path)), 9)
	})
}

func TestAppendingStopsBeforeTheFileIsTooLarge(t *testing.T) {
	leaveRoot(t)
	synctest.Test(t, func(t *testing.T) {
		path, _ := saved(t, ended(1, 2, 1))
		protectFolder(t, path)
		s, _ := openStore(t, path)
		synctest.Wait()
		must(t, os.Truncate(path, 1<<29+1))
		time.Sleep(25 * time.Hour)
		wantError(t, s.Close(), "the file is full")
	})
}
