//go:build long

package alerts_test

import "testing"

const loopFailing, loopOverdue, loopStalled = "BackgroundLoopFailing", "BackgroundLoopOverdue", "BackgroundLoopStalled"

// heardFrom returns the story of a job. Prometheus scrapes the "replicas", the "exporter" or "both", once a minute.
func (j job) heardFrom(witnesses, name string, end int) story {
	s := story{name: name + ", " + witnesses, world: j.play(end)}
	s.scrape = minute
	switch witnesses {
	case "replicas":
		s.exporterIs = unscraped
	case "exporter":
		s.replicasAre = unscraped
	}
	return s
}

// A fault that lasts for hours gets a ticket that stays open. At most one ticket of another name precedes it.
func TestLongLastingFaultOfAJobKeepsItsTicket(t *testing.T) {
	t.Parallel()
	const often, rollouts, end = 5 * minute, 45 * minute, begins + 4*hour*minute
	always := span{0, forever}
	hangs := job{every: often, takes: forever, rollouts: rollouts}
	failsSlowly := job{every: often, takes: 30 * minute, timeout: 30 * minute, fails: always}
	retryHangs := job{every: often, fails: always, hangs: begins + minute, rollouts: rollouts}
	for _, test := range []struct {
		name, witnesses string
		job
		first, lasting string
		from           int
	}{
		{"hangs", "replicas", hangs, loopStalled, loopOverdue, 56},
		{"hangs", "both", hangs, loopStalled, loopOverdue, 56},
		{"fails slowly", "exporter", failsSlowly, loopOverdue, loopFailing, 50},
		{"fails slowly", "both", failsSlowly, "", loopFailing, 50},
		{"retry hangs", "exporter", retryHangs, "", loopFailing, 20},
		{"retry hangs", "both", retryHangs, "", loopFailing, 20},
	} {
		t.Run(test.name+", "+test.witnesses, func(t *testing.T) {
			t.Parallel()
			s := test.heardFrom(test.witnesses, test.name, end)
			s.must, s.opens = map[string]span{test.lasting: {test.from * minute, forever}}, 1
			if test.first != "" {
				s.may, s.opens = []string{test.first}, 2
			}
			ruler{evaluation: 2 * minute, only: allAlerts(t)}.tell(t, end, []story{s})
		})
	}
}

// A job that only a standby has ever had opens a ticket an hour after it fell due, and only while that standby lives.
func TestLongJobThatNoLeaderHasHadOpensATicketAfterAnHour(t *testing.T) {
	t.Parallel()
	const anHourLate, end = begins + hour*minute, 90 * minute
	canary := func(withdrawn int) job {
		return job{every: 5 * minute, lacking: true, unstored: true, withdrawn: withdrawn}
	}
	var stories []story
	for _, witnesses := range []string{"replicas", "both"} {
		stays := canary(0).heardFrom(witnesses, "standby stays", end)
		long := canary(80*minute).heardFrom(witnesses, "long canary", end)
		healthy := []story{
			canary(anHourLate).heardFrom(witnesses, "withdrawn canary", end),
			job{every: 5 * minute, takes: 10, unreadable: true}.heardFrom(witnesses, "standby cannot read", end),
		}
		stays.must, stays.over = map[string]span{loopOverdue: {anHourLate + 8*minute, forever}}, anHourLate
		long.must, long.over = map[string]span{loopOverdue: {anHourLate + 8*minute, 80 * minute}}, 84*minute
		failed := stays
		failed.name, failed.failedScrapes = "a scrape fails, "+witnesses, span{79*minute + 1, 80*minute + 1}
		stories = append(append(stories, healthy...), stays, long, failed)
	}
	ruler{evaluation: 2 * minute, only: allAlerts(t)}.tell(t, end, stories)
}
