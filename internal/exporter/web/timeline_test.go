package web_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func ago(seconds int) time.Time { return time.Now().Add(-time.Duration(seconds) * time.Second) }

// termOf returns a term between two times, in seconds before now. If to is 0, it is open.
func termOf(name string, from, to int) lockwatch.Term {
	term := lockwatch.Term{
		Datname: "db", Lock: "leader", Key: lockkey.BackgroundLeader(),
		Holder:       lockwatch.Holder{PID: 7, ApplicationName: name, Foreign: name == "stranger"},
		StartedAfter: ago(from + 1), Start: ago(from), LastSeen: ago(to),
	}
	if name == "prepared" {
		term.Holder.PID = 0
	}
	if to > 0 {
		term.LastSeen, term.End = ago(to+1), ago(to)
	}
	return term
}

// past returns a snapshot after these terms, which come from lines without gaps. Without a verdict, the
// target is down. If nobody leads, the watcher has seen that for so many seconds.
func past(verdict lockwatch.Verdict, seconds int, terms ...lockwatch.Term) lockwatch.Snapshot {
	s := free()
	state := &s.Locks[0]
	if state.Verdict, state.OpenGap.Start = verdict, ago(seconds); verdict == "" {
		s.Err, state.Known = errors.New("refused"), false
	}
	for _, term := range terms {
		if s.Changes = append(s.Changes, term); term.End.IsZero() {
			state.Term, state.Holders = &term, 1
		}
	}
	return s
}

// streak is what polls see from so many seconds before now. Without a verdict, there are no polls.
type streak struct {
	from    int
	holder  string
	verdict lockwatch.Verdict // or "unverified"
}

// watch records the first and the last poll of each streak. The server's clock is ahead by skew.
func (r *rig) watch(t *testing.T, skew time.Duration, streaks ...streak) {
	t.Helper()
	var term *lockwatch.Term
	now := time.Now().Add(skew)
	at := func(seconds int) time.Time { return now.Add(-time.Duration(seconds) * time.Second) }
	for i, st := range streaks {
		last := 0
		if i+1 < len(streaks) {
			last = streaks[i+1].from + 1
		}
		for _, second := range []int{st.from, last} {
			if st.verdict == "" {
				break
			}
			s := free()
			if term != nil && term.Holder.ApplicationName != st.holder {
				term.End = at(second)
				s.Changes, term = append(s.Changes, *term), nil
			}
			if term == nil && st.holder != "" {
				term = new(termOf(st.holder, 0, 0))
				term.StartedAfter, term.Start, term.LastSeen = at(second+1), at(second), at(second)
				s.Changes = append(s.Changes, *term)
			}
			state := &s.Locks[0]
			state.Verdict, state.Streak = st.verdict, lockwatch.Streak{Start: at(st.from), End: at(second)}
			state.SeenAt, state.MaxHandover = at(second).Add(-skew), 5500*time.Millisecond
			if st.verdict == "unverified" {
				state.Verdict, state.Unverified = lockwatch.VerdictLeads, lockwatch.MissingRole
			}
			if term != nil {
				term.LastSeen = at(second)
				state.Term, state.Holders = new(*term), 1
			}
			r.poll(t, "one", s)
		}
	}
}

// bars returns the class, the position and the width of each bar, in the order in which the page draws them.
func (r *rig) bars(path string) string {
	var bars []string
	pattern := regexp.MustCompile(`<rect class="(\w+)" x="(\d+)\.\d+" y="\d+" width="(\d+)\.`)
	for _, bar := range pattern.FindAllStringSubmatch(r.get(path).Body.String(), -1) {
		bars = append(bars, fmt.Sprintf("%s %s+%s", bar[1], bar[2], bar[3]))
	}
	return strings.Join(bars, ", ")
}

// requirePage checks the answer, the bars, and a text of the page.
func (r *rig) requirePage(t *testing.T, name, answer, bars, text string) {
	t.Helper()
	if got := r.answers(t)[0]; got != answer {
		t.Errorf("%s: the page says %q, want %q", name, got, answer)
	}
	if got := r.bars("/"); got != bars {
		t.Errorf("%s: the bars are %q, want %q", name, got, bars)
	}
	if got := pageText(r.get("/")); !strings.Contains(got, text) {
		t.Errorf("%s: the page lacks %q:\n%s", name, text, got)
	}
}

const nobodyLeads, bLeads = "bad: No leader for 40 seconds; Last leader: a", "good: b leads, for 20 seconds"

func TestPageTellsLeadersFromGapsAndUnknownTime(t *testing.T) {
	a, b, gap := streak{100, "a", "leads"}, streak{20, "b", "leads"}, streak{40, "", "free"}
	for name, tc := range map[string]struct {
		streaks            []streak
		answer, bars, text string
	}{
		"free": {[]streak{a, gap}, nobodyLeads, "term 0+600, gap 600+400", "40.0 seconds so far, from"},
		"psql after a free lock": {
			[]streak{a, gap, {37, "psql", "no_replica"}},
			nobodyLeads, "term 0+600, gap 600+30, gap 630+370", "psql held the lock, but is not a replica",
		},
		"a stranger has left": {
			[]streak{a, {40, "stranger", "no_replica"}, {10, "", "free"}},
			nobodyLeads, "term 0+600, gap 600+300, gap 900+100", "stranger held the lock, but is not a replica",
		},
		"prepared": {
			[]streak{a, {40, "prepared", "prepared"}},
			nobodyLeads, "term 0+600, gap 600+400", "a prepared transaction held the lock",
		},
		"waiting": {
			[]streak{a, {40, "b", "waiting"}}, nobodyLeads, "term 0+600, gap 600+400", "b waited for transactions",
		},
		"free after silent": {
			[]streak{a, {40, "a", "silent"}, {10, "", "free"}},
			"bad: No leader for 45 seconds; Last leader: a", "term 0+545, gap 545+355, gap 900+100",
			"a held the lock, but was silent",
		},
		"silent for a while": {
			[]streak{{100, "b", "leads"}, {40, "b", "silent"}, {19, "b", "leads"}},
			bLeads, "term 0+545, term 800+200, gap 545+255", "Gap of at least 25.5 seconds, from",
		},
		"free after unknown time": {
			[]streak{a, {39, "", ""}, {10, "", "free"}},
			"bad: No leader for at least 10 seconds; Last leader: a", "term 0+600, unknown 600+300, gap 900+100", "",
		},
		"no polls in a gap": {
			[]streak{a, gap, {29, "", ""}, {10, "", "free"}},
			"bad: No leader for at least 10 seconds; Last leader: a",
			"term 0+600, unknown 700+200, gap 600+100, gap 900+100", "",
		},
		"a missed poll in a gap": {
			[]streak{a, gap, {29, "", ""}, {28, "", "free"}}, nobodyLeads, "term 0+600, gap 600+400", "",
		},
		"no polls in a term": {
			[]streak{a, {39, "", ""}, {20, "a", "leads"}},
			"good: a leads, for 1 minute", "term 0+600, unknown 600+200, term 800+200", "",
		},
		"an unverified holder has left": {
			[]streak{a, {40, "c", "unverified"}, b}, bLeads, "term 0+600, unknown 600+200, term 800+200", "whether c led",
		},
		"handover": {[]streak{a, {25, "", "free"}, b}, bLeads, "term 0+750, term 800+200", ""},
		"handover with a short wait": {
			[]streak{a, {25, "", "free"}, {22, "b", "waiting"}, {19, "b", "leads"}},
			"good: b leads, for 22 seconds", "term 0+750, term 800+200", "",
		},
		"a short gap in a long day": {
			[]streak{{100_000, "a", "leads"}, {27, "", "free"}, b},
			bLeads, "term 0+999, term 999+1, gap 993+7", "Gap of at least 6.0 seconds, from",
		},
	} {
		for _, skew := range []time.Duration{0, time.Hour, -time.Hour} {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, "one")
				r.watch(t, skew, tc.streaks...)
				r.requirePage(t, fmt.Sprint(name, ", skew ", skew), tc.answer, tc.bars, tc.text)
			})
		}
	}
}

func TestPageJudgesTermsOfEarlierReleasesByName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := termOf("a", 100, 40), termOf("b", 20, 0)
		for name, tc := range map[string]struct {
			snapshot           lockwatch.Snapshot
			answer, bars, text string
		}{
			"free": {
				past("free", 40, a), nobodyLeads, "term 0+600, gap 600+400",
				"Gap of at least 40.0 seconds so far, from 1999-12-31 23:59:20 UTC: no session held the lock exclusively.",
			},
			"psql outlasts a restart of the exporter": {
				past("no_replica", 5, a, termOf("psql", 40, 0)),
				nobodyLeads, "term 0+600, gap 600+400", "Gap of at least 40.0 seconds so far",
			},
			"silent": {
				past("silent", 40, termOf("a", 100, 0)), nobodyLeads, "term 0+600, gap 600+400", "but was silent",
			},
			"psql has left": {
				past("", 0, a, termOf("psql", 40, 20)), "unsure: Unknown who leads; Last leader: a",
				"term 0+600, unknown 800+200, gap 600+200", "psql held the lock",
			},
			"pgAdmin has left": {
				past("", 0, a, termOf("pgAdmin 4 - CONN:7", 40, 20)), "unsure: Unknown who leads; Last leader: a",
				"term 0+600, unknown 800+200, gap 600+200", "pgAdmin 4 - CONN:7 held the lock",
			},
			"a stranger has left": {
				past("leads", 0, a, termOf("stranger", 40, 20), b), bLeads, "term 0+600, unknown 600+200, term 800+200", "",
			},
			"a long break": {past("leads", 0, a, b), bLeads, "term 0+600, unknown 600+200, term 800+200", ""},
			"handover": {
				past("leads", 0, termOf("a", 100, 25), b), bLeads, "term 0+750, term 800+200",
				"1999-12-31 23:58:20 UTC, 1 minute ago now Leader Gap: nobody led Handover Unknown",
			},
			"nothing is known": {past("", 0), "unsure: Unknown who leads", "", "Show the last 1 hour 24 hours 7 days"},
		} {
			r := newRig(t, "one")
			r.poll(t, "one", tc.snapshot)
			r.requirePage(t, name, tc.answer, tc.bars, tc.text)
		}

		r := newRig(t, "one")
		r.poll(t, "one", past("", 0, a, termOf("psql", 40, 30)))
		r.watch(t, 0, streak{20, "", "free"})
		r.requirePage(t, "the last term gets gaps", "bad: No leader for at least 20 seconds; Last leader: a",
			"term 0+600, unknown 700+100, gap 600+100, gap 800+200", "psql held the lock")
	})
}

// The timeline starts with the range, or with the first term if that is later.
func TestTimelineDrawsTermsToScale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hour = 3600
		r := newRig(t, "one")
		r.poll(t, "one", past("", 0, termOf("a", 48*hour, 18*hour), termOf("b", 12*hour, 6*hour)))
		for path, want := range map[string]string{
			"/":            "term 0+250, unknown 250+250, term 500+250, unknown 750+250",
			"/?range=168h": "term 0+625, unknown 625+125, term 750+125, unknown 875+125",
			"/?range=1h":   "",
		} {
			if got := r.bars(path); got != want {
				t.Errorf("%s: the bars are %q, want %q", path, got, want)
			}
		}
		if page := pageText(r.get("/")); !strings.Contains(page, " UTC 30 hours ") {
			t.Errorf("the table lacks the duration of a term:\n%s", page)
		}
	})
}

func TestPageListsTheNewestGapsAndDrawsAll(t *testing.T) {
	r := newRig(t, "one")
	streaks := []streak{{1000, "a", "leads"}}
	for i := 7; i > 0; i-- {
		streaks = append(streaks, streak{100 * i, "a", "silent"}, streak{90*i - 1, "a", "leads"})
	}
	r.watch(t, 0, streaks...)
	list := regexp.MustCompile(`"gaps">\n<li>Gap of at least 15\..*\n(<li>Gap.*\n){4}<li>And 2 more`)
	if page := r.get("/").Body.String(); !list.MatchString(page) || strings.Count(r.bars("/"), "gap") != 7 {
		t.Errorf("want 5 gaps in the list and 7 on the timeline:\n%s", page)
	}
}

func TestPageListsLongUnknownPeriods(t *testing.T) {
	a := streak{9000, "a", "leads"}
	b := streak{100, "b", "leads"}
	for name, tc := range map[string]struct {
		streaks []streak
		want    string
	}{
		"an outage":             {[]streak{a, {399, "", ""}, b}, "Unknown for 5 minutes, from 1999-12-31 23:53:20 UTC"},
		"from before the range": {[]streak{a, {7299, "", ""}, b}, "Unknown for 2 hours, from 1999-12-31 21:58:20 UTC"},
		"before the range":      {[]streak{a, {7299, "", ""}, {4000, "b", "leads"}}, ""},
		"a restart":             {[]streak{a, {158, "", ""}, b}, ""},
		"an unverified holder":  {[]streak{a, {399, "c", "unverified"}, b}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, "one")
			r.watch(t, 0, tc.streaks...)

			if got := regexp.MustCompile(`Unknown for .*? UTC`).FindString(pageText(r.get("/?range=1h"))); got != tc.want {
				t.Errorf("%s: the page lists %q, want %q", name, got, tc.want)
			}
		})
	}
}

func TestUnknownPeriodsDisplaceNoGap(t *testing.T) {
	r := newRig(t, "one")
	streaks := []streak{{1000, "a", "leads"}, {900, "a", "silent"}, {800, "a", "leads"}}
	for i := 7; i > 0; i-- {
		streaks = append(streaks, streak{100 * i, "", ""}, streak{100*i - 70, "a", "leads"})
	}
	r.watch(t, 0, streaks...)

	list := regexp.MustCompile(`"gaps">\n(<li class="unknown">Unknown.*\n){5}<li>Gap.*\n<li>And 2 more`)
	if page := r.get("/").Body.String(); !list.MatchString(page) {
		t.Errorf("want 5 of 7 unknown periods in the list, and the gap:\n%s", page)
	}
}
