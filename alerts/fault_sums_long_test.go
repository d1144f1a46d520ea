//go:build long

package alerts_test

import (
	"fmt"
	"slices"
	"testing"
)

// onOnePort makes the first two replicas workers of one host.
func onOnePort(w world) world {
	w.replicas, w.isSummed = slices.Clone(w.replicas), true
	w.replicas[1].instance = w.replicas[0].instance
	return w
}

// Each story has the times that hold for a port for each process, with staleness markers and without.
func TestLongSumOnOnePortPagesAsOnTwo(t *testing.T) {
	atEachInterval(t, func(t *testing.T, interval int) {
		three, exits, lockless := twoLeaders(), episode(-interval), withoutLock()
		three.replicas[2].terms, three.replicas[2].lockless = []span{{begins, forever}}, true
		exits.replicas[0].lives[1], exits.replicas[1].lives[1] = begins+interval, begins+interval
		exits.replicas[1].terms[0][1], exits.replicas[2].terms = begins+interval, []span{{begins + interval, forever}}
		lockless.replicas[0].terms, lockless.replicas[0].lockless = []span{{-hour * minute, forever}}, true
		paged := lasts(multiple, 3*interval+2*minute+30)
		var stories []story
		for phase := range rounds(2, 10) {
			for _, s := range []story{
				{name: "healthy", world: steady(forever)},
				{name: "takeover", world: episode(4)},
				{name: "short overlap", world: episode(-minute)},
				{name: "one scrape of 2, and the host exits", world: exits},
				{name: "no leader", world: steady(begins), must: lasts(missing, 2*interval+2*minute+15)},
				{name: "two leaders", world: twoLeaders(), must: paged},
				{name: "three leaders", world: three, must: paged},
				{name: "two without the lock", world: lockless, must: paged, once: []string{phantom}},
			} {
				s.name, s.world = fmt.Sprint(s.name, phase), onOnePort(s.world)
				s.scrape, s.noMarkers = interval, phase%2 == 1
				stories = append(stories, s)
			}
		}
		ruler{evaluation: 15, only: allAlerts(t)}.tell(t, 12*minute, stories)
	})
}
