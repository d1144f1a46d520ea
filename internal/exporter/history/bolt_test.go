package history_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/bbolt"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
)

// Histories that the exporters of two releases wrote side by side.
const boltFile, linesFile = "testdata/880da74/history", "testdata/1969adb/history"

// copyOfBolt returns the path of a copy of boltFile, in a folder of its own.
func copyOfBolt(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "history")
	write(t, path, read(t, boltFile))
	return path
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), text) {
		t.Errorf("error %v; want %q", err, text)
	}
}

// changeBolt changes the terms of a bbolt database.
func changeBolt(t *testing.T, path string, change func(terms *bbolt.Bucket)) {
	t.Helper()
	db, err := bbolt.Open(path, 0, &bbolt.Options{NoSync: true})
	must(t, err)
	must(t, db.Update(func(tx *bbolt.Tx) error { change(tx.Bucket([]byte("terms"))); return nil }))
	must(t, db.Close())
}

// grow adds 100 terms without a key, and returns the page that is the root of all terms.
func grow(t *testing.T, path string) (root int) {
	t.Helper()
	changeBolt(t, path, func(terms *bbolt.Bucket) {
		first, _ := terms.Cursor().First()
		for pid := range uint32(100) {
			must(t, terms.Put(binary.BigEndian.AppendUint32(bytes.Clone(first[:len(first)-4]), pid), []byte("{}")))
		}
		must(t, terms.SetSequence(108))
	})
	changeBolt(t, path, func(terms *bbolt.Bucket) { root = int(terms.Root()) })
	return root
}

func TestConversionKeepsEveryDetailAndEveryOriginal(t *testing.T) {
	path := copyOfBolt(t)
	s, logs := openStore(t, path)
	must(t, s.Close())
	same(t, "lines in the log", len(logs.With("history converted")), 1)
	same(t, "lines in the file", bytes.Count(read(t, path), []byte(`{"target":`)), 8)
	converted := inFile(t, path)
	same(t, "terms", converted, inFile(t, boltFile))
	for i, want := range inFile(t, linesFile) {
		got := converted[i]
		hasHost := strings.Contains(want.Holder.ApplicationName, "/") // format 1 marks that as foreign
		same(t, "details that the API omits", []any{got.Key, got.Server, got.Holder.Foreign},
			[]any{want.Key, want.Server, want.Holder.Foreign || hasHost})
	}

	write(t, path, read(t, boltFile)) // a rollback
	grow(t, path)
	second := read(t, path)
	s, _ = openStore(t, path)
	must(t, s.Close())
	same(t, "terms after the second conversion", len(inFile(t, path)), 108)
	if !bytes.Equal(read(t, path+".bbolt"), read(t, boltFile)) || !bytes.Equal(read(t, path+".bbolt.2"), second) {
		t.Error("an original has changed")
	}
}

func TestFullDiskDuringConversionLosesNothing(t *testing.T) {
	if ranInChild(t) {
		return
	}
	limit, lift := fileSizeLimit(t)
	defer lift()
	for _, isCopied := range []bool{false, true} { // the disk is full during the copy, or after it
		synctest.Test(t, func(t *testing.T) {
			path, original := copyOfBolt(t), read(t, boltFile)
			want := append(inFile(t, path), eu(ended(1, 2, 1))...)
			if isCopied {
				write(t, path+".bbolt", original)
			}
			limit(1000)
			s, _ := openStore(t, path)
			s.Record("eu", changed(ended(1, 2, 1)))
			synctest.Wait()
			lift()
			wantError(t, s.Err(), syscall.EFBIG.Error())
			same(t, "terms", all(t, s, history.Query{}), want)
			left, _ := filepath.Glob(path + "*.tmp")
			same(t, "files that take room on the full disk", left, []string(nil))
			same(t, "terms in the unchanged file", inFile(t, path), want[:8])
			synctest.Sleep(time.Minute)
			same(t, "terms in the file", inFile(t, path), want)
			same(t, "the original is kept", bytes.Equal(read(t, path+".bbolt"), original), true)
			files, _ := filepath.Glob(path + ".*")
			same(t, "other files", files, []string{path + ".bbolt", path + ".lock"})
		})
	}
}

func TestConversionWaitsForTheOlderExporter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, want := copyOfBolt(t), inFile(t, boltFile)
		older, err := bbolt.Open(path, 0, nil)
		must(t, err)
		s, _ := openStore(t, path)
		found := want[0] // the leader, as the new exporter's first poll sees it
		found.StartedAfter, found.Start = time.Time{}, found.Start.Add(time.Second)
		s.Record(found.Target, changed(found.Term))
		synctest.Wait()
		wantError(t, s.Err(), "another exporter uses the file")
		_, err = history.Read(path)
		wantError(t, err, "older exporter")
		must(t, older.Close())
		synctest.Sleep(time.Second)
		same(t, "terms", inFile(t, path), want)
	})
}

func TestDamagedBoltFileIsNotChanged(t *testing.T) {
	const page = 4096
	path := copyOfBolt(t)
	root := grow(t, path)
	whole := read(t, path)
	cycle := bytes.Clone(whole)
	binary.NativeEndian.PutUint64(cycle[root*page+24:], uint64(root))
	changeBolt(t, path, func(terms *bbolt.Bucket) { must(t, terms.SetSequence(109)) })
	for name, test := range map[string]struct {
		content  []byte
		readable int
	}{
		"cut off":         {whole[:2*page], 0},
		"a cycle":         {cycle, 0},
		"a damaged term":  {bytes.ReplaceAll(whole, []byte(`"cron"`), []byte(`"cron?`)), 107},
		"a missing term":  {read(t, path), 108},
		"another program": {bytes.ReplaceAll(whole, []byte("leader-exporter"), []byte("another-program")), 0},
	} {
		write(t, path, test.content)
		s, _ := openStore(t, path)
		wantError(t, s.Close(), "the bbolt database is")
		same(t, name+": terms", len(all(t, s, history.Query{})), test.readable)
		same(t, name+": unchanged", bytes.Equal(read(t, path), test.content), true)
	}
	clear(whole[:page])
	write(t, path, whole)
	same(t, "terms without the first page, of which bbolt has a spare", len(inFile(t, path)), 108)
}
