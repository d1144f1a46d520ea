package health_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/health"
)

// wantPast checks the totals of a card, and the holders in its table.
func (w *world) wantPast(target, want string) {
	w.t.Helper()
	past := w.card(target).Past
	got := fmt.Sprintf("no leader %v, unknown %v,", past.Total.Leaderless, past.Total.Unknown)
	for _, term := range past.Terms {
		got += " " + term.HolderName()
		if term.Ongoing {
			got += " (now)"
		}
	}

	if got != want {
		w.t.Errorf("got %q, want %q", got, want)
	}
}

func TestPastCoversAFailoverBetweenTwoTargets(t *testing.T) {
	for _, ahead := range []time.Duration{0, 5 * time.Minute} {
		inWorld(t, "a b", func(w *world, s ...*server) {
			s[1].ahead = ahead
			w.run(100, "api-1", standby)
			w.run(43, down, standby)
			w.run(11, down, free)
			w.want("b", health.Bad, "No leader for at least 10 seconds", "last: api-1")

			w.run(20, down, "api-2")
			w.run(20, standby, "api-2")
			w.wantPast("b", "no leader 0s, unknown 55s, api-2 (now) api-1")
		})
	}

	inWorld(t, "a b", func(w *world, _ ...*server) {
		w.run(100, "api-1", standby)
		w.run(43, down, standby)
		w.run(20, down, "api-2")
		w.restart()
		w.run(1, standby, "api-3")
		w.wantPast("b", "no leader 0s, unknown 45s, api-3 (now) api-2 api-1")
	})
}

func TestLeaderOnAnyServerCountsFirstAndThenAGap(t *testing.T) {
	inWorld(t, "a b", func(w *world, _ ...*server) {
		w.run(10, "api-1", "api-2")
		w.run(30, "api-1", free)
		w.run(30, down, free)
		w.run(30, down, "api-3")
		w.wantPast("b", "no leader 31s, unknown 0s, api-3 (now) api-2 api-1")
	})
}

func TestPastLeavesOutOtherClustersAndServices(t *testing.T) {
	inWorld(t, "a b c", func(w *world, s ...*server) {
		s[1].SystemIdentifier = 8
		s[2].target.Labels["deployment"] = "staging"
		w.run(10, "api-1", "api-2", "api-3")
		w.run(10, "api-1", down, down)
		w.wantPast("a", "no leader 0s, unknown 0s, api-1 (now)")
	})
}

func TestTermThatTwoTargetsSawCountsOnce(t *testing.T) {
	inWorld(t, "a b", func(w *world, s ...*server) {
		s[1].Server = s[0].Server
		w.run(10, down, "api-1")
		w.run(10, "api-1", "api-1")
		w.want("a", health.Good, "for at least 19 seconds")

		w.run(10, "api-1", down)
		w.run(21, free, down)
		w.run(10, "api-2", down)
		w.run(10, "api-2", "api-2")
		w.wantPast("a", "no leader 21s, unknown 0s, api-2 (now) api-1")

		if length, _ := w.card("a").Past.Terms[1].Length(); length != 30*time.Second {
			t.Errorf("the first term has lasted %v, want 30s", length)
		}
	})
}

func TestPastOutlastsAStepOfTheServersClock(t *testing.T) {
	for name, led := range map[string]int{"a young term": 100, "a term that is older than the step": 5000} {
		t.Log(name)
		inWorld(t, "a", func(w *world, s ...*server) {
			s[0].ahead = time.Hour
			w.run(led, "api-1")
			s[0].ahead = 0
			w.run(100, "api-1")
			w.want("a", health.Good, "!0 seconds")
			w.run(21, free)
			w.want("a", health.Bad, "20 seconds")

			w.run(100, "api-2")
			w.run(13, free)
			w.want("a", health.Bad, "No leader for 12 seconds", "last: api-2")
			w.run(100, "api-3")
			if total := w.card("a").Past.Total; total.Leaderless < 12*time.Second || total.Leaderless > 40*time.Second {
				t.Errorf("the total is %+v", total)
			}
		})
	}

	inWorld(t, "a", func(w *world, s ...*server) {
		w.run(5000, "api-1")
		w.run(30, free)
		s[0].ahead = -time.Hour
		w.run(11, free)
		w.want("a", health.Bad, "No leader for 40 seconds", "last: api-1")
	})
}
