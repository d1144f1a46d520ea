package lockwatch_test

import (
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

//nolint:gochecknoglobals // a flag of the test
var restartSeeds = flag.Uint64("restart.seeds", 200, "number of seeds for TestPastSurvivesARestart")

// The test is here because it needs the real tracker. The name of a subtest is its seed.
func TestPastSurvivesARestart(t *testing.T) {
	seeds := []uint64{
		4633, // a session takes the lock again, and only the old exporter sees the break
		6675, // only the new exporter calls the holder silent
	}
	for seed := range *restartSeeds {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := &world{t: t, random: rand.New(rand.NewPCG(seed, 0)), path: filepath.Join(t.TempDir(), "history")}
				old := w.start()
				for range 3 {
					w.run(w.random.IntN(400), old)
					if w.random.IntN(2) == 0 {
						old = w.restart(old)
					} else {
						old = w.rollOut(old)
					}
				}
				w.stop(old)
			})
		})
	}
}

// world is a server on which random things happen to a lock.
type world struct {
	t        *testing.T
	random   *rand.Rand
	path     string
	scene    lockwatch.Scene
	earlier  lockwatch.Scene // the last one in which a session took the lock
	isSilent bool
	left     int // ticks until the next change
	terms    uint32
}

// tick is the step of the world's time. Each exporter polls at every fourth one.
const tick = 250 * time.Millisecond

type simulatedExporter struct {
	store    *history.Store
	tracker  *lockwatch.Simulated
	snapshot lockwatch.Snapshot
	ticks    int
	failing  int // number of polls that will fail
}

func (w *world) start() *simulatedExporter {
	store := history.Open(history.Config{Path: w.path, Logger: slog.New(slog.DiscardHandler)})
	w.t.Cleanup(func() { _ = store.Close() })
	e := &simulatedExporter{store: store, tracker: lockwatch.NewSimulated(store.OpenTerms("eu")), ticks: w.random.IntN(4)}
	if w.random.IntN(4) == 0 {
		e.failing = w.random.IntN(40)
	}
	return e
}

// stop stops an exporter and returns its terms, which the file must have exactly.
func (w *world) stop(e *simulatedExporter) []history.Entry {
	past := w.past(e.store)
	if err := e.store.Close(); err != nil {
		w.t.Fatal(err)
	}
	file, err := history.Read(w.path)
	if got, want := describeTerms(w.past(file)...), describeTerms(past...); err != nil || got != want {
		w.t.Fatalf("the file has (%v)\n%swant\n%s", err, got, want)
	}
	return past
}

func (w *world) restart(old *simulatedExporter) *simulatedExporter {
	past := w.stop(old)
	w.run(w.random.IntN(40))
	next := w.start()
	w.run(w.random.IntN(80), next)
	w.requireKept(past, w.past(next.store))
	return next
}

// rollOut starts the next exporter before it stops the old one.
func (w *world) rollOut(old *simulatedExporter) *simulatedExporter {
	next := w.start()
	w.run(w.random.IntN(200), old, next)
	own := w.past(next.store)
	past := w.stop(old)
	w.run(5+w.random.IntN(80), next)
	now := w.past(next.store)
	w.requireKept(past, now)
	if len(past) > 0 {
		w.requireSeen(own, now, past[len(past)-1].Until())
	}
	w.requireOngoing(next)
	return next
}

func (w *world) run(ticks int, exporters ...*simulatedExporter) {
	for range ticks {
		time.Sleep(tick)
		synctest.Wait() // for the stores, so that a seed always gives the same order
		if w.left--; w.left < 0 {
			w.change()
		}
		if !w.isSilent && time.Since(w.scene.LastStatement) >= 5*time.Second {
			w.scene.LastStatement = time.Now().UTC()
		}
		for _, e := range exporters {
			if e.ticks++; e.ticks%4 == 0 {
				w.poll(e)
			}
		}
	}
}

func (w *world) change() {
	w.left = w.random.IntN([]int{4, 30, 150}[w.random.IntN(3)])
	w.terms++
	now := time.Now().UTC()
	take := func(name string, term uint32) {
		holder := &lockwatch.Holder{PID: w.terms, ApplicationName: name, BackendStart: now, Visible: true}
		w.scene, w.isSilent = lockwatch.Scene{Holder: holder, Term: term, LastStatement: now}, false
		w.earlier = w.scene
	}
	switch w.random.IntN(11) {
	case 0, 1, 2:
		w.scene = lockwatch.Scene{}
	case 3, 4:
		take("replica", w.terms)
		w.scene.Waits = w.random.IntN(4) == 0
	case 5:
		take("own code", 0)
	case 6:
		take("psql", 0)
	case 7: // behind a pooler, the next leader can get the same session
		if w.scene.Term != 0 {
			w.scene.Term = w.terms
		}
	case 8: // a session takes the lock again
		w.scene = w.earlier
	default:
		w.isSilent, w.scene.Waits = !w.isSilent, false
	}
}

func (w *world) poll(e *simulatedExporter) {
	scene := &w.scene
	if e.failing == 0 && w.random.IntN(30) == 0 {
		e.failing = 1 + w.random.IntN(20)
	}
	if e.failing > 0 {
		e.failing, scene = e.failing-1, nil
	}
	e.snapshot = e.tracker.Poll(scene)
	e.store.Record("eu", e.snapshot)
}

// past returns all terms, oldest first.
func (w *world) past(store *history.Store) []history.Entry {
	page, err := store.Terms(history.Query{Limit: 1000})
	if err != nil {
		w.t.Fatal(err)
	}
	slices.Reverse(page.Terms)
	return page.Terms
}

// requireKept requires that each term is still there, once, and that only the last one has gone on.
func (w *world) requireKept(before, after []history.Entry) {
	for i, was := range before {
		at := slices.IndexFunc(after, func(e history.Entry) bool { return e.ID() == was.ID() })
		isLast := i == len(before)-1
		if at < 0 || !isLast && describeTerms(was) != describeTerms(after[at]) && !isHandover(was, after[at]) ||
			isLast && !goesOn(was, after[at]) {
			w.t.Fatalf("the term\n%shas changed; before:\n%safter:\n%s",
				describeTerms(was), describeTerms(before...), describeTerms(after...))
		}
	}
	for i, a := range after {
		for _, b := range after[i+1:] {
			isApart := !a.End.IsZero() && !b.Start.Before(a.End) || b.StartedAfter.After(a.LastSeen) // for some poll
			if a.Holder.PID == b.Holder.PID && !isApart {
				w.t.Fatalf("a term is there twice; before:\n%safter:\n%s", describeTerms(before...), describeTerms(after...))
			}
		}
	}
}

// isHandover reports whether a term differs only in that its last gap has turned out to be a handover. That shows when
// its successor begins to lead.
func isHandover(was, is history.Entry) bool {
	was.Gaps = slices.Clone(was.Gaps)
	for i, gap := range is.Gaps[:min(len(was.Gaps), len(is.Gaps))] {
		if gap.Cause == history.Handover && !gap.Start.Before(is.End) {
			was.Gaps[i].Cause = gap.Cause
		}
	}
	return describeTerms(was) == describeTerms(is)
}

// goesOn reports whether a term says the same as before about the time that it covered then.
func goesOn(was, is history.Entry) bool {
	if !was.StartedAfter.Equal(is.StartedAfter) || is.LastSeen.Before(was.LastSeen) ||
		!was.End.IsZero() && !was.End.Equal(is.End) {
		return false
	}
	for at := was.Start.Add(tick / 2); at.Before(was.Until()); at = at.Add(tick) {
		if !isSameCause(causeAt(was, at), is, at) {
			return false
		}
	}
	return true
}

// isSameCause allows for a short gap that ends as a handover, and for the limit of ten gaps.
func isSameCause(was history.Cause, e history.Entry, at time.Time) bool {
	is := causeAt(e, at)
	return is == was || is == history.Handover && was != "" || is == history.Unknown && len(e.Gaps) >= 10
}

func causeAt(e history.Entry, at time.Time) history.Cause {
	for _, gap := range e.Gaps {
		if gap.Start.Before(at) && gap.End.After(at) {
			return gap.Cause
		}
	}
	return ""
}

// requireSeen requires that the holders which the new exporter saw are still there, and so are the gaps that it saw
// after the old one's last poll.
func (w *world) requireSeen(own, after []history.Entry, since time.Time) {
	for _, was := range own {
		isKept := slices.ContainsFunc(after, func(e history.Entry) bool { return e.Holder.PID == was.Holder.PID })
		for _, gap := range was.Gaps {
			for at := gap.Start.Add(tick / 2); gap.Cause != history.Unknown && at.Before(gap.End); at = at.Add(tick) {
				// Up to its next poll, an exporter assumes that a gap lasts. The other may know better.
				isKept = isKept && (at.Before(since.Add(3*time.Second)) || slices.ContainsFunc(after,
					func(e history.Entry) bool { return isSameCause(gap.Cause, e, at) }))
			}
		}
		if !isKept {
			w.t.Fatalf("the new exporter has lost a part of\n%safter %s; it had\n%sand has\n%s",
				describeTerms(was), since.Format("04:05.00"), describeTerms(own...), describeTerms(after...))
		}
	}
}

// requireOngoing requires that after a successful poll, only the term of the holder is open, and that it is ongoing.
func (w *world) requireOngoing(e *simulatedExporter) {
	for first := true; first || len(e.snapshot.Locks) == 0 || !e.snapshot.Locks[0].Known; first = false {
		w.run(4, e)
	}
	target := status.Target{
		Name: "eu", Locks: []lockwatch.Lock{{Name: "lock"}}, Snapshot: func() lockwatch.Snapshot { return e.snapshot },
	}
	past, missing := w.past(e.store), e.snapshot.Locks[0].Term != nil
	for _, term := range status.CurrentTerms([]status.Target{target}).Convert(history.Page{Terms: past}).Terms {
		if term.End == nil && (!term.Ongoing || !missing) {
			w.t.Fatalf("the term of %d has no end:\n%s", term.PID, describeTerms(past...))
		}
		missing = missing && !term.Ongoing
	}
	if missing {
		w.t.Fatalf("no term is ongoing:\n%s", describeTerms(past...))
	}
}

func describeTerms(terms ...history.Entry) string {
	var text strings.Builder
	clock := func(t time.Time) string { return t.Format("04:05.00") }
	for _, e := range terms {
		fmt.Fprintf(&text, "%d %s: %s %s to %s %s", e.Holder.PID, e.Holder.ApplicationName,
			clock(e.StartedAfter), clock(e.Start), clock(e.LastSeen), clock(e.End))
		for _, gap := range e.Gaps {
			fmt.Fprintf(&text, ", %s %s-%s", gap.Cause, clock(gap.Start), clock(gap.End))
		}
		text.WriteString("\n")
	}
	return text.String()
}
