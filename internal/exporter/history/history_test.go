package history_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// day is the time from which the tests count. A synctest bubble starts one day earlier.
func day() time.Time { return time.Date(2000, 1, 2, 0, 0, 0, 0, time.UTC) }

// open returns an open term that started at that second and was seen once.
func open(from int, pid uint32) lockwatch.Term {
	start := day().Add(time.Duration(from) * time.Second)
	return lockwatch.Term{
		Datname: "plexsphere", Lock: "background-leader", Key: lockkey.BackgroundLeader(),
		StartedAfter: start.Add(-time.Second), Start: start, LastSeen: start,
		Holder: lockwatch.Holder{PID: pid, ApplicationName: "plexsphere-1", Visible: true},
	}
}

// ended returns a term that started and ended at these seconds.
func ended(from, to int, pid uint32) lockwatch.Term {
	t := open(from, pid)
	t.End = day().Add(time.Duration(to) * time.Second)
	t.LastSeen = t.End.Add(-time.Second)
	return t
}

// of returns the term with another lock.
func of(lock string, t lockwatch.Term) lockwatch.Term {
	t.Lock = lock
	return t
}

// changed returns a snapshot in which these terms started or ended.
func changed(terms ...lockwatch.Term) lockwatch.Snapshot { return lockwatch.Snapshot{Changes: terms} }

// seen returns a snapshot in which the term continues.
func seen(t lockwatch.Term) lockwatch.Snapshot {
	return lockwatch.Snapshot{Locks: []lockwatch.LockState{{Datname: t.Datname, Lock: t.Lock, Term: &t}}}
}

// openStore opens a history until the test ends, and returns its log.
func openStore(t testing.TB, path string) (*history.Store, *logtest.Lines) {
	t.Helper()
	logs := &logtest.Lines{}
	s := history.Open(history.Config{Path: path, Logger: slog.New(logs)})
	t.Cleanup(func() { _ = s.Close() })
	return s, logs
}

// inFile returns the terms of a file, even if an exporter is using it.
func inFile(t testing.TB, path string) []history.Entry {
	t.Helper()
	s, err := history.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	return all(t, s, history.Query{})
}

// all returns the terms on all pages of a query.
func all(t testing.TB, s *history.Store, q history.Query) (entries []history.Entry) {
	t.Helper()
	for {
		page, err := s.Terms(q)
		if err != nil {
			t.Fatal(err)
		}
		entries = append(entries, page.Terms...)
		if q.Cursor = page.Next; q.Cursor == "" {
			return entries
		}
	}
}

// eu returns the terms as entries of the target eu.
func eu(terms ...lockwatch.Term) (entries []history.Entry) {
	for _, t := range terms {
		entries = append(entries, history.Entry{Target: "eu", Term: t})
	}
	return entries
}

// same fails the test unless the values are equal.
func same(t testing.TB, what string, got, want any) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmp.Comparer(func(a, b lockkey.Key) bool { return a == b })); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// The file has every detail of a term, with the names of the API.
func TestTermsSurviveARestart(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history")
	zone := time.FixedZone("", 3600)
	full := lockwatch.Term{
		Datname: "data\x00base", Lock: "<løck>\n", Key: lockkey.Pair(-1, 2),
		Server:       lockwatch.Server{SystemIdentifier: 1<<62 + 1, Started: day().Add(-2 * time.Hour)},
		StartedAfter: day().Add(-1), Start: day(), LastSeen: day().Add(time.Nanosecond), End: day().Add(time.Hour),
		Holder: lockwatch.Holder{
			PID: 1<<32 - 1, ApplicationName: `plexsphere "1"`, Usename: "u", ClientAddr: "2001:db8::1",
			BackendStart: day().Add(-time.Hour), Foreign: true, Visible: true,
		},
	}
	least := lockwatch.Term{Key: lockkey.Bigint(0), Start: day().AddDate(-300, 0, 0)}
	given := full
	given.End, given.Start = full.End.In(zone), full.Start.In(zone)

	s, logs := openStore(t, path)
	s.Record("eu", changed(given))
	s.Record("eu", changed(least))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`"pid":4294967295`, `"end":"2000-01-02T01:00:00Z"`, `"system_identifier":"4611686018427387905"`,
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the file lacks %s:\n%s", want, text)
		}
	}
	s, _ = openStore(t, path)
	same(t, "terms", all(t, s, history.Query{}), eu(full, least))
	same(t, "open terms", s.OpenTerms("eu"), []lockwatch.Term{least})
	same(t, "log", logs.With(""), []string(nil))
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v; want a file for its owner alone", info.Mode(), err)
	}
}

func TestOpenTermsReturnsTheTermsWithoutAnEnd(t *testing.T) {
	s, _ := openStore(t, "")
	s.Record("eu", changed(ended(1, 5, 1), open(10, 1)))
	s.Record("eu-2", changed(open(11, 2)))
	later := open(10, 1)
	later.LastSeen, later.Holder.ApplicationName = day().Add(time.Minute), "renamed"
	snapshot := seen(later)
	snapshot.Changes = append(snapshot.Changes, open(10, 1)) // the state of the lock is the newer one
	s.Record("eu", snapshot)
	for target, want := range map[string][]lockwatch.Term{"eu": {later}, "eu-2": {open(11, 2)}, "e": nil} {
		same(t, "open terms of "+target, s.OpenTerms(target), want)
	}
	s.Record("eu", changed(ended(10, 90, 1)))
	same(t, "open terms after the end", s.OpenTerms("eu"), []lockwatch.Term(nil))
	same(t, "terms", all(t, s, history.Query{Target: "eu"}), eu(ended(10, 90, 1), ended(1, 5, 1)))
}

// The time when an open term was last seen is saved every minute, and when the exporter stops.
func TestChangesAreSavedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history")
		s, logs := openStore(t, path)
		requireSaved := func(what string, want lockwatch.Term) {
			t.Helper()
			synctest.Wait()
			same(t, what, inFile(t, path), eu(want))
		}
		term := open(0, 7)
		s.Record("eu", changed(term))
		requireSaved("a term that began", term)
		on := term
		for second := range 59 {
			on.LastSeen = term.LastSeen.Add(time.Duration(second) * time.Second)
			s.Record("eu", seen(on))
		}
		requireSaved("before a minute has passed", term)
		time.Sleep(time.Minute)
		requireSaved("after a minute", on)
		on.LastSeen = on.LastSeen.Add(time.Second)
		s.Record("eu", seen(on))
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		requireSaved("after the stop", on)
		same(t, "log", logs.With(""), []string(nil))
	})
}

// An expired term disappears from memory within a minute, and from the file within a day.
func TestExpiredTermsAreRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history")
		s := history.Open(history.Config{Path: path, Retention: 24 * time.Hour})
		defer s.Close()
		time.Sleep(time.Until(day()))
		lost, on := open(1, 2), open(2, 3)
		s.Record("eu", changed(ended(0, 600, 1), lost, on, ended(0, 3600, 4)))
		on.LastSeen = day().Add(time.Hour)
		s.Record("eu", seen(on))
		time.Sleep(24*time.Hour + 12*time.Minute)
		left := eu(on, ended(0, 3600, 4))
		same(t, "terms", all(t, s, history.Query{}), left)
		time.Sleep(24 * time.Hour)
		same(t, "terms a day later", all(t, s, history.Query{}), []history.Entry(nil))
		same(t, "the file", inFile(t, path), []history.Entry(nil))
	})
}

// A lock whose holder changes all the time must not displace the terms of other locks.
func TestEvictRemovesTermsOfTheLockThatHasTheMost(t *testing.T) {
	const most = 100_000
	s, _ := openStore(t, "")
	s.Record("eu", changed(of("quiet", open(0, 1)), of("flapping", ended(1, 2, 1))))
	var terms []lockwatch.Term
	for i := range most {
		terms = append(terms, of("flapping", ended(i, i+1, 1)))
	}
	for batch := range slices.Chunk(terms, most/10) {
		s.Record("us", changed(batch...))
	}
	if quiet := all(t, s, history.Query{Target: "eu"}); len(quiet) != 2 {
		t.Errorf("the quiet locks have %d terms, want their 2", len(quiet))
	}
	oldest := all(t, s, history.Query{Target: "us", To: terms[4].Start})
	if len(oldest) != 2 || oldest[1].Start != terms[2].Start {
		t.Errorf("of the four oldest terms of the lock that flaps %d are left, want 2", len(oldest))
	}
}

func TestGoroutinesCanShareAStore(t *testing.T) {
	s, _ := openStore(t, filepath.Join(t.TempDir(), "history"))
	done := make(chan bool)
	const watchers, terms = 4, 50
	for w := range watchers {
		go func() {
			defer func() { done <- true }()
			target := fmt.Sprint(w)
			for i := range terms {
				s.Record(target, changed(open(i, 1)))
				s.Record(target, changed(ended(i, i+1, 1)))
				if got := all(t, s, history.Query{Target: target}); len(got) != i+1 || len(s.OpenTerms(target)) != 0 {
					t.Errorf("%d terms after %d", len(got), i+1)
				}
			}
		}()
	}
	for range watchers {
		<-done
	}
}
