package history_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func second(n int) time.Time { return day().Add(time.Duration(n) * time.Second) }

// see records the first and the last poll of a streak. term is nil if the lock is free.
func see(s *history.Store, term *lockwatch.Term, verdict lockwatch.Verdict, from, to int, changes ...lockwatch.Term) {
	for _, n := range []int{from, to} {
		if term != nil {
			term.LastSeen = second(n)
		}
		s.Record("eu", lockwatch.Snapshot{Interval: time.Second, Changes: changes, Locks: []lockwatch.LockState{{
			Datname: "plexsphere", Lock: "background-leader", Known: true, Verdict: verdict, Term: term,
			Streak: lockwatch.Streak{Start: second(from), End: second(n)},
		}}})
		changes = nil
	}
}

func describe(gaps []history.Gap) string {
	var texts []string
	for _, g := range gaps {
		texts = append(texts, fmt.Sprintf("%s %v-%v", g.Cause, g.Start.Sub(day()).Seconds(), g.End.Sub(day()).Seconds()))
	}
	return strings.Join(texts, ", ")
}

func TestGapsAreSavedWhileTheyLastAndContinueAfterARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, term := filepath.Join(t.TempDir(), "history"), open(0, 1)
		s, _ := openStore(t, path)
		requireFile := func(when, want string) {
			t.Helper()
			synctest.Wait()
			terms := inFile(t, path)
			if len(terms) != 1 || terms[0].Gaps == nil || describe(terms[0].Gaps) != want {
				t.Errorf("%s, the file has %+v, want the gaps %q", when, terms, want)
			}
		}
		see(s, &term, "leads", 0, 9, term)
		requireFile("at the start", "")
		see(s, &term, "silent", 10, 19)
		see(s, &term, "leads", 20, 29)
		requireFile("at the end of a gap", "silent 10-19")
		see(s, nil, "free", 30, 90, ended(0, 30, 1))
		time.Sleep(time.Minute)
		requireFile("after a minute", "silent 10-19, free 30-90")
		must(t, s.Close())

		s, _ = openStore(t, path)
		see(s, nil, "free", 200, 300)
		must(t, s.Close())
		requireFile("after a restart", "silent 10-19, free 30-90, unknown 90-200, free 200-300")
	})
}

func TestFreeLockIsRecordedAfterTheServersClockWasSetBack(t *testing.T) {
	s, _ := openStore(t, "")
	long, ahead, next := open(0, 1), open(3600, 2), open(200, 3)
	see(s, &long, "leads", 0, 3590, long)
	see(s, &ahead, "leads", 3600, 3610, ended(0, 3591, 1), ahead)
	see(s, nil, "free", 100, 120, ended(3600, 3610, 2))
	see(s, &next, "leads", 200, 210, next)
	see(s, nil, "free", 211, 230, ended(200, 211, 3))

	page, err := s.Terms(history.Query{})
	must(t, err)
	same(t, "gaps of the term in the future", describe(page.Terms[0].Gaps), "")
	same(t, "gaps of the last term", describe(page.Terms[1].Gaps), "free 211-230")

	s, _ = openStore(t, "")
	see(s, &long, "leads", 0, 3590, long)
	see(s, nil, "free", 100, 120, ended(0, 3590, 1))
	page, err = s.Terms(history.Query{})
	must(t, err)
	same(t, "gaps of a term that ends in the future", describe(page.Terms[0].Gaps), "free 100-120")
}

func TestTooManyGapsBecomeUnknownTimeAndNeverLedTime(t *testing.T) {
	s, _ := openStore(t, "")
	term := open(0, 1)
	see(s, &term, "silent", 0, 999, term)
	for n := 1000; n < 1300; n += 10 {
		see(s, &term, "leads", n, n+4)
		see(s, &term, "silent", n+5, n+9)
	}
	see(s, nil, "free", 1300, 1304, ended(0, 1300, 1))
	for n := 1310; n < 1600; n += 10 { // polls fail again and again
		see(s, nil, "free", n, n+4)
	}
	gaps := all(t, s, history.Query{})[0].Gaps
	if len(gaps) != 20 {
		t.Fatalf("want ten gaps in the term and ten after it: %s", describe(gaps))
	}
	same(t, "the longest and the last gaps", describe([]history.Gap{gaps[0], gaps[9], gaps[19]}),
		"silent 0-999, silent 1295-1300, free 1590-1594")
	for n := 1007; n < 1590; n += 10 {
		covers := func(g history.Gap) bool { return g.Start.Before(second(n)) && g.End.After(second(n)) }
		if !slices.ContainsFunc(gaps, covers) {
			t.Errorf("second %d is in none of %s", n, describe(gaps))
		}
	}
}

func TestPollsThatOnlyAskForTheHolderLeaveNoUnknownTime(t *testing.T) {
	s, _ := openStore(t, "")
	term := open(0, 1)
	see(s, &term, "leads", 0, 10, term)
	snapshot := seen(term)
	snapshot.Interval, snapshot.Locks[0].Known, snapshot.Locks[0].Verdict = time.Second, true, "silent"
	snapshot.Locks[0].Streak = lockwatch.Streak{After: second(19), Start: second(20), End: second(22)}
	s.Record("eu", snapshot)
	same(t, "gaps", describe(all(t, s, history.Query{})[0].Gaps), "silent 20-22")
}

// Only silence is noticed late. It reaches back neither beyond the term nor into time that no poll saw.
func TestSilenceBeginsWhenTheStatementWasDue(t *testing.T) {
	for _, tc := range []struct {
		verdict        lockwatch.Verdict
		lastLed, first int
		want           string
	}{
		{"silent", 19, 20, "silent 15-22"},
		{"silent", 1, 2, "silent 0-4"},
		{"silent", 10, 20, "unknown 10-20, silent 20-22"},
		{"no_replica", 19, 20, "no_replica 20-22"},
	} {
		s, _ := openStore(t, "")
		term := open(0, 1)
		see(s, &term, "leads", 0, tc.lastLed, term)

		for n := range 3 {
			snapshot := seen(term)
			snapshot.Interval = time.Second
			lock := &snapshot.Locks[0]
			lock.Known, lock.Verdict, lock.MaxHandover = true, tc.verdict, 5*time.Second
			lock.Streak = lockwatch.Streak{Start: second(tc.first), End: second(tc.first + n)}
			s.Record("eu", snapshot)
		}
		same(t, "gaps", describe(all(t, s, history.Query{})[0].Gaps), tc.want)
	}
}

func TestGapsStayInOrderIfTheClockIsSetBack(t *testing.T) {
	s, _ := openStore(t, "")
	term := open(0, 1)
	see(s, &term, "silent", 0, 99, term)
	see(s, nil, "free", 50, 60, ended(0, 100, 1))
	same(t, "gaps", describe(all(t, s, history.Query{})[0].Gaps), "silent 0-100, free 100-100")
}

func TestLineWithAnInvalidGapIsDamage(t *testing.T) {
	const line = `{"target":"t","datname":"d","lock":"l",` +
		`"start":"2000-01-02T00:00:00Z","last_seen":"2000-01-02T00:01:00Z",` +
		`"gaps":[{"start":"2000-01-02T00:00:05Z","end":"2000-01-02T00:00:0%dZ","cause":"not yet invented"}]}` + "\n"
	path := filepath.Join(t.TempDir(), "history")
	write(t, path, fmt.Appendf(fmt.Appendf(nil, line, 9), line, 1))
	s, err := history.Read(path)
	if err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("got %v, want an error about line 2", err)
	}
	same(t, "gaps", describe(all(t, s, history.Query{})[0].Gaps), "not yet invented 5-9")
}

func TestGapThatALeaderEndsIsSavedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, first, next := filepath.Join(t.TempDir(), "history"), open(0, 1), open(35, 2)
		s, _ := openStore(t, path)
		see(s, &first, "leads", 0, 9, first)
		synctest.Wait()
		see(s, nil, "free", 10, 34, ended(0, 10, 1))
		see(s, &next, "leads", 35, 40, next)
		synctest.Wait()
		same(t, "gaps", describe(inFile(t, path)[1].Gaps), "free 10-34")
	})
}

// The first exporter may have saved only the start of a gap that both saw.
func TestNewExporterAddsTheGapsThatTheFileLacks(t *testing.T) {
	path, _ := saved(t, open(0, 1))
	before, _ := openStore(t, path)
	after, _ := openStore(t, path)
	first, next := open(0, 1), open(35, 2)
	see(after, &first, "leads", 5, 9)
	see(after, nil, "free", 10, 34, ended(0, 10, 1))
	see(after, &next, "leads", 35, 40, next)
	before.Record("eu", changed(ended(0, 10, 1), open(35, 2)))
	must(t, before.Close())
	must(t, after.Close())
	same(t, "gaps", describe(inFile(t, path)[1].Gaps), "free 10-34")
}

func TestHandoverDuringARolloutIsNoGap(t *testing.T) {
	path, _ := saved(t, open(0, 1))
	before, _ := openStore(t, path)
	after, _ := openStore(t, path)
	for s, last := range map[*history.Store]int{before: 11, after: 12} {
		see(s, new(open(0, 1)), "leads", 0, 9)
		see(s, nil, "free", 10, last, ended(0, 10, 1))
	}
	snapshot := seen(open(13, 2))
	state := &snapshot.Locks[0]
	snapshot.Interval, state.Known, state.Verdict, state.MaxHandover = time.Second, true, "leads", 5*time.Second
	state.Streak = lockwatch.Streak{Start: second(13), End: second(13)}
	after.Record("eu", snapshot)
	must(t, before.Close())
	must(t, after.Close())
	same(t, "gaps", describe(inFile(t, path)[1].Gaps), "handover 10-12")
}

func TestQueryWithGapsSelectsTheTermsWhoseGapIsInThePeriod(t *testing.T) {
	var lines []byte
	add := func(lock string, pid uint32, from, to int, gaps ...history.Gap) {
		line, err := json.Marshal(map[string]any{
			"target": "eu", "datname": "plexsphere", "lock": lock, "pid": pid,
			"start": second(from), "last_seen": second(to - 1), "end": second(to), "gaps": gaps,
		})
		must(t, err)
		lines = append(append(lines, line...), '\n')
	}
	gap := func(from, to int) history.Gap {
		return history.Gap{Start: second(from), End: second(to), Cause: "free"}
	}
	add("background-leader", 1, 10, 20, gap(5, 9), gap(20, 29))
	add("background-leader", 2, 30, 40, gap(40, 50))
	add("other", 3, 12, 13, gap(13, 45))
	path := filepath.Join(t.TempDir(), "history")
	write(t, path, lines)
	s, err := history.Read(path)
	must(t, err)
	for period, want := range map[[2]int][]uint32{
		{0, 5}: nil, {0, 6}: {1}, {25, 25}: {3, 1}, {25, 60}: {2, 3, 1}, {29, 60}: {2, 3}, {45, 60}: {2}, {50, 60}: nil,
	} {
		var got []uint32
		for _, e := range all(t, s, history.Query{From: second(period[0]), To: second(period[1]), Gaps: true, Limit: 1}) {
			got = append(got, e.Holder.PID)
		}
		same(t, fmt.Sprint("terms of ", period), got, want)
	}
}
