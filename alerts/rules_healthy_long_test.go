//go:build long

package alerts_test

import (
	"fmt"
	"testing"
)

// rollouts returns a deployment that grows, is replaced twice and shrinks, as under a Deployment with an autoscaler.
func rollouts(name string, end int) world {
	random := randomFor(name)
	var w world
	start := func(now int) {
		w.replicas = append(w.replicas, replica{instance: fmt.Sprint(len(w.replicas)), lives: span{now, forever}})
	}
	running := func(now int) (all []int) {
		for _, i := range random.Perm(len(w.replicas)) {
			if w.replicas[i].lives[0] <= now && w.replicas[i].lives[1] == forever {
				all = append(all, i)
			}
		}
		return all
	}
	replace := func(now int) {
		pace := 10 + random.IntN(35)
		for _, i := range running(now) {
			start(now)
			now += pace
			w.replicas[i].lives[1] = now
		}
	}
	for range 3 {
		start(-hour * minute)
	}
	w.replicas[0].terms = []span{{-hour * minute, 3 * minute}}
	replace(3 * minute)
	w.replicas[0].terms[0][1] = w.replicas[0].lives[1]
	for range 1 + random.IntN(5) {
		start(7*minute + random.IntN(minute))
	}
	replace(15 * minute)
	for _, i := range running(22 * minute)[2:] {
		w.replicas[i].lives[1] = 22*minute + random.IntN(minute)
	}
	w.elect(random, 0, end)
	for i := range w.replicas { // a process gives up the lock first, and may answer one more scrape
		w.replicas[i].lives[1] += random.IntN(2) * random.IntN(30)
	}
	return w
}

func TestLongHealthyDeploymentsFireNoAlert(t *testing.T) {
	atEachInterval(t, func(t *testing.T, interval int) {
		const end = 28 * minute
		var stories []story
		for phase := range rounds(20, 100) {
			name := fmt.Sprint("phase ", phase, " of ", interval)
			w := rollouts(name, end)
			w.scrape, w.noMarkers = interval, phase%5 == 4
			if phase%7 == 6 {
				w.replicasAre = gaugeOnly
			}
			stories = append(stories, story{name: name, world: w})
		}
		ruler{evaluation: max(30, interval)}.tell(t, end, stories)
	})
}

// The old leader answers one more scrape. When its term leaves a range, the successor must not seem to have waited
// since it joined.
func TestLongNoGapIsLeftBehindByAnOldLeader(t *testing.T) {
	t.Parallel()
	var stories []story
	for phase := range rounds(21, 100) {
		w := episode(2)
		w.scrape, w.replicas = minute, w.replicas[:2]
		w.replicas[0].lives[1], w.replicas[1].lives[0] = begins+30, begins-80
		stories = append(stories, story{name: fmt.Sprint("phase ", phase), world: w})

		// Prometheus begins to scrape just after the handover, and may meet the new leader first.
		w = world{scrape: minute, exporterIs: unscraped, replicas: []replica{
			{instance: "a", lives: span{-90, forever}, terms: []span{{-90, -12}}},
			{instance: "b", lives: span{-80, forever}, terms: []span{{-10, forever}}},
		}}
		stories = append(stories, story{name: fmt.Sprint("first scrapes ", phase), world: w})
	}
	ruler{evaluation: 60, only: gap}.tell(t, 13*minute, stories)
}

// When Prometheus is back, it can meet the new leader before it has seen how long the old term lasted.
func TestLongHandoverWhilePrometheusIsDownIsNoGap(t *testing.T) {
	t.Parallel()
	var stories []story
	for phase := range rounds(7, 50) {
		w := episode(2)
		w.scrape, w.prometheusDown = minute, span{begins - 150, begins + 10}
		stories = append(stories, story{name: fmt.Sprint("phase ", phase), world: w})
	}
	ruler{evaluation: 60, only: gap}.tell(t, 13*minute, stories)
}

// Each leader is the next replica to be replaced, so the scrapes can miss several in a row.
func TestLongUnluckyRolloutsDoNotPage(t *testing.T) {
	atEachInterval(t, func(t *testing.T, interval int) {
		var stories []story
		for _, replicas := range []int{3, 5, 7} {
			for _, pace := range []int{10, 20, 45, 70, 120} {
				for round := range rounds(1, 5) {
					w := world{scrape: interval, noMarkers: round%2 == 1}
					for i := range replicas {
						stops := begins + i*pace
						old := replica{instance: fmt.Sprint(i), lives: span{-hour * minute, stops}}
						old.terms = []span{{stops - pace + 2, stops}}
						w.replicas = append(w.replicas, old, replica{instance: fmt.Sprint("new", i), lives: span{stops, forever}})
					}
					w.replicas[0].terms[0][0] = -hour * minute
					w.replicas[1].terms = []span{{begins + (replicas-1)*pace + 2, forever}}

					// A long rollout looks like crashes until a scrape shows that its last leader has lasted a minute.
					// docs/alert-limits.md states that.
					s := story{name: fmt.Sprint(replicas, pace, round), world: w}
					if unproven := (replicas-1)*pace + minute + interval; pace < minute && unproven > 6*minute {
						s.may = []string{missing}
						s.over = begins + unproven + 30
					}
					stories = append(stories, s)
				}
			}
		}
		ruler{evaluation: 15, only: pages}.tell(t, 22*minute, stories)
	})
}

// A new deployment and one that returns from planned downtime have a young leader, but no fault.
func TestLongStartsFireNoAlert(t *testing.T) {
	atEachInterval(t, func(t *testing.T, interval int) {
		var stories []story
		for round := range rounds(2, 10) {
			first, night, pause := steady(forever), steady(begins), steady(begins)
			first.replicas[0].terms[0][0], first.exporterLives = begins+checkInterval, span{begins + minute, forever}
			night.planned, pause.planned = span{begins, 15 * minute}, span{begins, 7 * minute}
			for i := range 3 {
				first.replicas[i].lives[0], night.replicas[i].lives[1] = begins, begins
			}
			const returns = 16 * minute
			night.replicas = append(night.replicas,
				replica{instance: "d", lives: span{returns, forever}, terms: []span{{returns, forever}}})
			pause.replicas[1].terms = []span{{8 * minute, forever}}
			for i, w := range []world{first, night, pause} {
				w.scrape = interval
				stories = append(stories, story{name: fmt.Sprint([]string{"first", "night", "pause"}[i], round), world: w})
			}
		}
		ruler{evaluation: 30}.tell(t, 26*minute, stories)
	})
}

// An autoscaler runs one replica for most of each seven minutes.
func TestLongScalingToZeroFiresNoAlert(t *testing.T) {
	t.Parallel()
	const period, runs, end = 7 * minute, 330, 40 * minute

	w := world{planned: span{runs, period}, plannedEvery: period}
	for start := 0; start < end; start += period {
		lives := span{start, start + runs}
		w.replicas = append(w.replicas, replica{instance: fmt.Sprint("pod", start), lives: lives, terms: []span{lives}})
	}

	ruler{evaluation: 30}.tellAtBothIntervals(t, end, func(int) []story { return []story{{name: "scaled", world: w}} })
}

// docs/alert-limits.md says from which length such an overlap is certain to outlast the group_wait of Alertmanager.
func TestLongOverlapOfReplicasWithOnlyTheGaugePages(t *testing.T) {
	t.Parallel()
	var stories []story
	for phase := range rounds(7, 20) {
		for interval, length := range map[int]int{15: 195, 60: 240} {
			w := episode(-length)
			w.scrape, w.replicasAre, w.exporterIs = interval, gaugeOnly, unscraped
			stories = append(stories, story{
				name: fmt.Sprint(interval, phase), world: w,
				must: map[string]span{multiple: {begins + length - 30, begins + length}},
			})
		}
	}
	ruler{evaluation: 15, only: pages}.tell(t, 11*minute, stories)
}

// Episodes of 1.6 to 10 check intervals are flagged with their length by each witness, at scrapes once a minute.
func TestLongShortEpisodesAreFlagged(t *testing.T) {
	t.Parallel()
	var stories []story
	for phase := range rounds(2, 20) {
		for _, length := range []int{8, 20, 50} {
			add := func(name, alert string, w world) {
				w.scrape = minute
				from := begins + length + 2*minute + 15
				stories = append(stories, story{
					name: fmt.Sprint(name, length, phase), world: w, length: length,
					must: map[string]span{alert: {from, from + 5*minute}},
				})
			}
			killed, alone, restart := episode(length), episode(length), episode(length)
			killed.replicas[0].lives[1], alone.exporterIs = begins, unscraped
			restart.databaseDown = span{begins, begins + length - 1}
			add("killed", gap, killed)
			add("replicas alone", gap, alone)
			add("database down", gap, restart)
			add("overlap", overlap, episode(-length))
			visitor := twoLeaders()
			visitor.replicas[1].terms[0][1] = begins + length
			add("the newer term ends first", overlap, visitor)
		}
	}
	ruler{evaluation: 60, only: pages + gap + overlap}.tell(t, 15*minute, stories)
}

// This is the table at the top of docs/alerts.md.
func TestLongSumOfNoneOrTwoNotifiesByItsLength(t *testing.T) {
	t.Parallel()
	var stories []story
	for _, interval := range []int{15, 60} {
		for sign, notifies := range map[int]struct{ ticket, page string }{1: {gap, missing}, -1: {overlap, multiple}} {
			for _, s := range []story{
				{world: episode(sign * 3)},
				{world: episode(sign * 8), must: map[string]span{notifies.ticket: {begins + 150, begins + 5*minute}}},
				{
					world: episode(sign * 5 * minute), may: []string{notifies.ticket},
					must: map[string]span{notifies.page: {begins + 270, begins + 5*minute}},
				},
			} {
				s.name, s.scrape = fmt.Sprint(notifies.ticket, interval, s.replicas[0].terms, s.replicas[1].terms), interval
				stories = append(stories, s)
			}
		}
	}
	ruler{evaluation: 15, only: pages + gap + overlap}.tell(t, 13*minute, stories)
}
