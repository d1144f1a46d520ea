package web_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// readTerms reads the history as the API does.
func (r *rig) readTerms(q history.Query) (status.TermsResponse, error) {
	page, err := r.store.Terms(q)
	return status.CurrentTerms(r.targets).Convert(page), err
}

// totals are the time without a leader and the unknown time.
type totals struct{ leaderless, unknown time.Duration }

// totalsOfTerms returns what the command terms prints for a period, in seconds before now.
func (r *rig) totalsOfTerms(t *testing.T, from, to int) (sums totals) {
	t.Helper()
	q := history.Query{From: ago(from), To: ago(to), Limit: 1}
	printed, err := console.PrintTerms(io.Discard, "table", q, console.History{Each: status.ReadTerms(r.readTerms).Each})
	if err != nil {
		t.Fatal(err)
	}

	line := regexp.MustCompile(`no leader for (\S+), unknown for (\S+),`).FindStringSubmatch(printed.Totals)
	if line != nil {
		sums.leaderless, _ = time.ParseDuration(line[1])
		sums.unknown, _ = time.ParseDuration(line[2])
	}
	return sums
}

// randomStreaks returns up to an hour of leaders, gaps and times without polls, which begins and ends with a poll.
func randomStreaks(random *rand.Rand) []streak {
	streaks := []streak{{3599, "a", "leads"}}
	for {
		last := streaks[len(streaks)-1]
		from := last.from - userinput.Pick(random, 2, 3, 5, 9, 12, 2+random.IntN(300))
		next := userinput.Pick(random, streak{from, "a", "leads"}, streak{from, "b", "leads"}, streak{from, "", "free"},
			streak{from, "a", "silent"}, streak{from, "b", "waiting"}, streak{from, "psql", "no_replica"},
			streak{from, "c", "unverified"}, streak{from, "", ""})

		switch {
		case from < 2 && last.verdict == "":
			return append(streaks, streak{1, "", "free"})
		case from < 2:
			return streaks
		case next.holder != last.holder || next.verdict != last.verdict:
			streaks = append(streaks, next)
		}
	}
}

func TestPageAndTermsHaveTheSameTotalsAndPeriodsAddUp(t *testing.T) {
	for seed := range uint64(40) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			streaks := randomStreaks(random)
			r := newRig(t, "one")
			r.maxHandover = 5 * time.Second // the totals are printed in whole seconds
			r.watch(t, 0, streaks...)

			for range 10 {
				from := 60 + random.IntN(3700)
				whole := r.totalsOfTerms(t, from, 0)
				if got := regexp.MustCompile(`"total">(.*)</p>`).FindStringSubmatch(
					r.get(fmt.Sprintf("/?range=%ds", from)).Body.String())[1]; got != whole.onThePage() {
					t.Fatalf("seed %d, %d seconds: the page says %q, and terms %v", seed, from, got, whole)
				}

				// Mistakes are likeliest where a period ends near a change.
				middle := min(from, max(0, userinput.Pick(random, streaks...).from+random.IntN(5)-2))
				older, newer := r.totalsOfTerms(t, from, middle), r.totalsOfTerms(t, middle, 0)
				if sum := (totals{older.leaderless + newer.leaderless, older.unknown + newer.unknown}); sum != whole {
					t.Fatalf("seed %d, %d and %d seconds: %v and %v are not %v", seed, from, middle, older, newer, whole)
				}
			}
		})
	}
}

func (sums totals) onThePage() string {
	text := "Time without a leader: none."
	if sums.leaderless > 0 {
		text = strings.Replace(text, "none", status.ExactDuration(sums.leaderless), 1)
	}
	if sums.unknown > 0 {
		text = strings.Replace(text, "none", "none seen", 1)
		text += " Unknown time: " + status.ExactDuration(sums.unknown) + "."
	}
	return text
}

// newFleet returns a target that watches all its databases. In each, terms and gaps have taken turns for the last day.
func newFleet(b *testing.B, locks, terms int) *rig {
	r := newRig(b, "one")
	r.targets[0].Locks[0].Databases = []string{lockwatch.AllDatabases}
	step := 23 * time.Hour / time.Duration(terms/locks)
	begin := time.Now().Add(-23 * time.Hour)

	var s lockwatch.Snapshot
	for lock := range locks {
		s.Locks = append(s.Locks, free().Locks[0])
		s.Locks[lock].Datname = fmt.Sprint("db", lock)
	}

	for i := range terms / locks {
		start := begin.Add(time.Duration(i) * step)
		end := start.Add(step / 2)
		for _, streak := range []lockwatch.Streak{{Start: start, End: end}, {Start: end, End: start.Add(step)}} {
			s.Changes = nil
			for lock := range s.Locks {
				state := &s.Locks[lock]
				term := termOf("api", 0, 0)
				term.Datname, term.StartedAfter, term.Start, term.LastSeen = state.Datname, start, start, end
				state.Streak, state.SeenAt, state.Term, state.Verdict = streak, streak.End, &term, lockwatch.VerdictLeads
				if streak.Start.Equal(end) {
					term.End, state.Term, state.Verdict = end, nil, lockwatch.VerdictFree
					s.Changes = append(s.Changes, term)
				}
			}
			r.poll(b, "one", s)
		}
	}
	return r
}

// Ten times the locks or the terms should cost about ten times as much.
func BenchmarkPageAndTerms(b *testing.B) {
	for _, size := range []struct{ locks, terms int }{
		{1, 1000}, {1, 10_000}, {1, 100_000}, {100, 1000}, {1000, 10_000}, {10_000, 100_000},
	} {
		b.Run(fmt.Sprintf("%d locks, %d terms", size.locks, size.terms), func(b *testing.B) {
			r := newFleet(b, size.locks, size.terms)

			b.Run("page", func(b *testing.B) {
				for b.Loop() {
					if got := strings.Count(r.get("/").Body.String(), "Time without a leader: 11 hours"); got != size.locks {
						b.Fatalf("%d cards have their total", got)
					}
				}
			})

			b.Run("terms", func(b *testing.B) {
				file := console.History{Each: status.EachTermOfFile(r.store)}
				for b.Loop() {
					q := history.Query{From: ago(24 * 3600), Gaps: true}
					if printed, err := console.PrintTerms(io.Discard, "table", q, file); err != nil || printed.Terms != size.terms {
						b.Fatal(printed.Terms, err)
					}
				}
			})
		})
	}
}
