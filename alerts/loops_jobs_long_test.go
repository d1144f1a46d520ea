//go:build long

package alerts_test

import (
	"fmt"
	"testing"
)

// ticket fires all the time from one minute to another, and is over ten minutes later. 0 means the end of the story.
type ticket struct {
	alert    string // without BackgroundLoop
	from, to int
}

// jobStory has the ticket that each witness opens alone, and the one that they open together.
type jobStory struct {
	name string
	job
	replicas, exporter, both ticket
}

func witnessStories() []jobStory {
	const often, daily, rollouts = 5 * minute, day * minute, 15 * minute
	always, none := span{0, forever}, ticket{}
	failing, failingLate := ticket{"Failing", 20, 0}, ticket{"Failing", 30, 0}
	stalled, overdue := ticket{"Stalled", 26, 0}, ticket{"Overdue", 34, 0}
	return []jobStory{
		{"healthy", job{every: often, takes: 10, rollouts: rollouts}, none, none, none},
		{"retry succeeds", job{every: daily, fails: span{0, 12 * minute}}, none, none, none},
		{"long run", job{every: daily, takes: 40 * minute, timeout: 45 * minute}, none, none, none},
		{
			"long run beyond its period",
			job{every: often, takes: 40 * minute, timeout: 45 * minute},
			none,
			ticket{"Overdue", 36, 44},
			none,
		},
		{
			"long run without attempts",
			job{every: daily, takes: 40 * minute, timeout: 45 * minute, noAttempts: true},
			none, none, none,
		},
		{"failing", job{every: daily, fails: always}, failing, failing, failing},
		{"failing under rollouts", job{every: daily, fails: always, rollouts: rollouts}, failing, failing, failing},
		{
			"failing slowly under rollouts",
			job{every: daily, takes: 9 * minute, fails: always, rollouts: rollouts},
			failingLate, failingLate, failingLate,
		},
		{"hanging", job{every: often, takes: forever}, stalled, ticket{"Overdue", 36, 0}, stalled},
		{"crashing", job{every: daily, crashes: true}, failing, failing, failing},
		{"paused", job{every: daily, fails: always, paused: span{10 * minute, forever}}, none, none, none},
		{"removed from the code", job{every: often, dropped: 4 * minute}, none, overdue, overdue},
		{
			"removed from the code and the table",
			job{every: often, dropped: 4 * minute, removed: 40 * minute},
			none,
			ticket{"Overdue", 34, 40},
			ticket{"Overdue", 34, 40},
		},
		{"missing on the leader", job{every: often, lacking: true}, none, overdue, overdue},
	}
}

// Each fault of a job opens one ticket that lasts, or none if the witness cannot see it.
func TestLongEachWitnessOfAJobOpensOneTicket(t *testing.T) {
	t.Parallel()
	const end = 56 * minute
	for _, interval := range []int{15, 60} {
		var stories []story
		for _, s := range witnessStories() {
			for witnesses, want := range map[string]ticket{"replicas": s.replicas, "exporter": s.exporter, "both": s.both} {
				told := s.heardFrom(witnesses, s.name, end)
				told.scrape = interval
				if s.crashes && witnesses == "both" { // each crash changes the leader
					told.once = []string{flapping}
				}
				if during := (span{want.from * minute, forever}); want.alert != "" {
					if want.to > 0 {
						during[1], told.over = want.to*minute, (want.to+10)*minute
					}
					told.must = map[string]span{"BackgroundLoop" + want.alert: during}
				}
				stories = append(stories, told)
			}
		}
		t.Run(fmt.Sprint(interval, "s"), func(t *testing.T) {
			t.Parallel()
			ruler{evaluation: 2 * minute, only: allAlerts(t)}.tell(t, end, stories)
		})
	}
}
