package history_test

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// saved creates a history file with these terms. It returns the path and the content.
func saved(t *testing.T, terms ...lockwatch.Term) (path string, content []byte) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "history")
	s, _ := openStore(t, path)
	s.Record("eu", changed(terms...))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return path, read(t, path)
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func write(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

// If the exporter is killed, the last line can be incomplete. The next exporter reads the other lines and repairs the
// file.
func TestIncompleteLastLineIsRepaired(t *testing.T) {
	path, content := saved(t, ended(1, 2, 1), ended(3, 4, 2))
	first := bytes.IndexByte(content, '\n') + 1
	for length := first; length < len(content)-1; length++ {
		write(t, path, content[:length])
		same(t, "terms", inFile(t, path), eu(ended(1, 2, 1)))
	}
	s, logs := openStore(t, path)
	s.Record("eu", changed(ended(5, 6, 3)))
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	same(t, "terms after the repair", inFile(t, path), eu(ended(5, 6, 3), ended(1, 2, 1)))
	same(t, "log", logs.With(""), []string(nil))
	same(t, "copies", copies(t, path), []string(nil))
}

// An open term adds a line every minute. The file must not grow forever.
func TestOutdatedLinesAreRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history")
		s, _ := openStore(t, path)
		for second := range 10 {
			on := open(0, 1)
			on.LastSeen = on.LastSeen.Add(time.Duration(second) * time.Second)
			s.Record("eu", changed(slices.Repeat([]lockwatch.Term{on}, 400)...))
			synctest.Wait()
			if lines := bytes.Count(read(t, path), []byte("\n")); lines > 1001 {
				t.Errorf("%d lines for one term", lines)
			}
			same(t, "terms", inFile(t, path), eu(on))
		}
	})
}

// The exporter does not change a file that is mostly damaged or belongs to another program. It keeps the terms that
// it can read. When somebody has moved the file away, it saves all terms to a new one.
func TestDamagedOrForeignFileIsNotChanged(t *testing.T) {
	_, content := saved(t, ended(1, 2, 1), ended(3, 4, 2), ended(5, 6, 3))
	lines := bytes.SplitAfter(content, []byte("\n"))
	bolt := append(make([]byte, 16), "\xed\xda\x0c\xed\x02\x00\x00\x00"...) // start of a file in format 1
	for name, test := range map[string]struct {
		content, problem string
		readable         []lockwatch.Term
	}{
		"text":                    {"time,leader\n1,a\n", "line 1 is not a term", nil},
		"one line of text":        {"time,leader", "line 1 is not a term", nil},
		"JSON of another program": {`{"key":"42","value":7}` + "\n", "line 1 is not a term", nil},
		"JSON with a start":       {`{"target":"a","start":"2000-01-01T00:00:00Z"}` + "\n", "line 1 is not a term", nil},
		"bbolt":                   {string(bolt) + strings.Repeat("\x00", 1<<17), "database is damaged", nil},
		"a log with a term": {
			"started\n" + string(lines[0]) + "stopped\n", "line 1 is not a term", []lockwatch.Term{ended(1, 2, 1)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := filepath.Join(t.TempDir(), "history")
				write(t, path, []byte(test.content))
				s, logs := openStore(t, path)
				s.Record("eu", changed(ended(7, 8, 4)))
				want := eu(append([]lockwatch.Term{ended(7, 8, 4)}, test.readable...)...)
				same(t, "terms", all(t, s, history.Query{}), want)
				synctest.Sleep(2 * time.Minute)
				if got := string(read(t, path)); got != test.content {
					t.Errorf("the file is now %q", got)
				}
				if err := s.Err(); err == nil || !strings.Contains(err.Error(), test.problem) {
					t.Errorf("Err: %v; want %q", err, test.problem)
				}
				if lines := logs.With(""); len(lines) != 1 || !strings.Contains(lines[0], "move this one away") {
					t.Errorf("log %q; want one line that says what to do", lines)
				}
				if err := os.Rename(path, path+".old"); err != nil {
					t.Fatal(err)
				}
				synctest.Sleep(time.Minute)
				same(t, "terms in the new file", inFile(t, path), want)
				if err := s.Err(); err != nil || len(logs.With("history saved again")) != 1 {
					t.Errorf("Err: %v, log %q", err, logs.With(""))
				}
			})
		})
	}
}

// damagedFiles returns histories of two terms, each with the line that the log must name.
func damagedFiles(t *testing.T) map[string]string {
	t.Helper()
	_, content := saved(t, ended(1, 2, 1), ended(3, 4, 2))
	first, second, _ := strings.Cut(string(content), "\n")
	first += "\n"
	zeros := strings.Repeat("\x00", 200_000)

	return map[string]string{
		first[9:] + first + second:                    "line 1 is",
		first + "\x00" + second[1:] + second:          "line 2 is",
		first + second + strings.Repeat("[", 200_000): "line 3 is",
		first + second + zeros[:600]:                  "",
		first + second + zeros:                        "",
		first + second + first[:5] + zeros[:600]:      "",
		first + zeros[:600] + second:                  "",
	}
}

func TestDamagedLineCostsOnlyItself(t *testing.T) {
	for content, line := range damagedFiles(t) {
		path := filepath.Join(t.TempDir(), "history")
		write(t, path, []byte(content))

		s, logs := openStore(t, path)
		s.Record("eu", changed(ended(5, 6, 3)))
		must(t, s.Close())

		same(t, "terms", inFile(t, path), eu(ended(5, 6, 3), ended(3, 4, 2), ended(1, 2, 1)))
		if log := strings.Join(logs.With(""), "\n"); (log == "") != (line == "") || !strings.Contains(log, line) {
			t.Errorf("log %q, want %q", log, line)
		}
	}
}

// withTypo returns a line of a history that has a comma too many.
func withTypo(t *testing.T, term lockwatch.Term) string {
	t.Helper()
	_, line := saved(t, term)
	return strings.Replace(string(line), ",", ",,", 1)
}

// copies returns the content of each copy of damaged lines.
func copies(t *testing.T, path string) (texts []string) {
	t.Helper()
	names, err := filepath.Glob(path + ".damaged*")
	must(t, err)
	for _, name := range names {
		texts = append(texts, string(read(t, name)))
	}
	return texts
}

// restart runs an exporter and returns its log.
func restart(t *testing.T, path string) string {
	t.Helper()
	s, logs := openStore(t, path)
	must(t, s.Close())
	return strings.Join(logs.With(""), "\n")
}

func TestDamagedLinesAreKeptOnceAndCanBeMended(t *testing.T) {
	path, intact := saved(t, ended(1, 2, 1), ended(3, 4, 2))
	first := withTypo(t, ended(5, 6, 3))
	second := strings.Repeat("[", 200_000) + "\n" + strings.TrimSpace(withTypo(t, ended(7, 8, 4)))

	for range 2 { // as if the first exporter was killed before it could replace the file
		write(t, path, append([]byte(first), intact...))
		if log := restart(t, path); !strings.Contains(log, "history.damaged") {
			t.Errorf("the log does not name the copy: %s", log)
		}
	}
	same(t, "log of the next start", restart(t, path), "")
	same(t, "copies", copies(t, path), []string{first})

	info, err := os.Stat(path + ".damaged")
	must(t, err)
	same(t, "permissions", info.Mode().Perm(), os.FileMode(0o600))

	write(t, path, append(read(t, path), second...)) // half of the lines, which is not most of them
	restart(t, path)
	same(t, "copies after a second time", copies(t, path), []string{first, second})

	write(t, path, append(read(t, path), strings.Replace(first, ",,", ",", 1)...))
	same(t, "log after the mend", restart(t, path), "")
	same(t, "terms", inFile(t, path), eu(ended(5, 6, 3), ended(3, 4, 2), ended(1, 2, 1)))
}

// During a rollout, the old exporter still uses the file. The new one reads its terms, keeps its own in memory, and
// writes to the file when the old one has stopped. A term that both saw is in the history once.
func TestNewExporterTakesOverTheFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, _ := saved(t, open(1, 1))
		before, _ := openStore(t, path)
		after, logs := openStore(t, path)
		same(t, "open terms of the new exporter", after.OpenTerms("eu"), []lockwatch.Term{open(1, 1)})

		first, second := ended(1, 100, 1), open(100, 2)
		secondToo := second // as the new exporter sees it, which polls at other times
		secondToo.StartedAfter = second.StartedAfter.Add(time.Second / 2)
		secondToo.Start = second.Start.Add(time.Second / 2)
		secondToo.LastSeen = secondToo.Start
		before.Record("eu", changed(first, second))
		before.Record("us", changed(ended(50, 60, 3))) // this target is not in the new configuration
		after.Record("eu", changed(first, secondToo))
		synctest.Wait()
		if err := after.Err(); err == nil || !strings.Contains(err.Error(), "another exporter uses the file") {
			t.Errorf("Err: %v", err)
		}
		if err := before.Close(); err != nil {
			t.Error(err)
		}
		synctest.Sleep(time.Second) // the new exporter tries again every second
		second.LastSeen = secondToo.LastSeen
		want := append(eu(second), history.Entry{Target: "us", Term: ended(50, 60, 3)}, eu(first)[0])
		same(t, "terms", all(t, after, history.Query{}), want)
		same(t, "terms in the file", inFile(t, path), want)
		if len(logs.With("")) != 2 || len(logs.With("history saved again")) != 1 {
			t.Errorf("log %q", logs.With(""))
		}
	})
}

// ranInChild runs the test in another process if this one writes a log for the cache of go test. A limit for the size
// of files would break that log.
func ranInChild(t *testing.T) bool {
	t.Helper()
	if flag.Lookup("test.testlogfile").Value.String() == "" {
		return false
	}
	if out, err := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$").CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return true
}

// fileSizeLimit returns functions that set and lift a limit for the size of files.
func fileSizeLimit(t *testing.T) (limit func(size uint64), lift func()) {
	t.Helper()
	var unlimited syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &unlimited); err != nil {
		t.Fatal(err)
	}
	limit = func(size uint64) { // a write that exceeds the limit is incomplete, as on a full disk
		if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: size, Max: unlimited.Max}); err != nil {
			t.Fatal(err)
		}
	}
	return limit, func() { limit(unlimited.Cur) }
}

func TestFullDiskLosesNoTerms(t *testing.T) {
	if ranInChild(t) {
		return
	}
	path, content := saved(t, ended(1, 2, 1))
	limit, lift := fileSizeLimit(t)
	defer lift()
	synctest.Test(t, func(t *testing.T) {
		s, logs := openStore(t, path)
		synctest.Wait()
		limit(uint64(len(content)) + 100)
		s.Record("eu", changed(ended(3, 4, 2)))
		synctest.Wait()
		if got := read(t, path); len(got) != len(content)+100 {
			t.Errorf("the file has %d bytes, want a part of the second line", len(got))
		}
		s.Record("eu", changed(ended(5, 6, 3)))
		limit(100) // less than a line
		synctest.Sleep(2 * time.Minute)
		same(t, "terms in the file", inFile(t, path), eu(ended(1, 2, 1)))
		want := eu(ended(5, 6, 3), ended(3, 4, 2), ended(1, 2, 1))
		same(t, "terms", all(t, s, history.Query{}), want)
		if lines := logs.With(""); len(lines) != 1 || !strings.HasSuffix(lines[0], "error="+syscall.EFBIG.Error()) {
			t.Errorf("log %q", lines)
		}
		if left, err := filepath.Glob(path + ".tmp"); err != nil || left != nil {
			t.Errorf("%q takes room on the full disk", left)
		}
		lift()
		synctest.Sleep(time.Minute)
		same(t, "terms in the file", inFile(t, path), want)
		if len(logs.With("")) != 2 {
			t.Errorf("log %q", logs.With(""))
		}
	})
}
