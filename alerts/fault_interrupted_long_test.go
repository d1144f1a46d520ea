//go:build long

package alerts_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

const (
	standbyFailing = "BackgroundLeaderStandbyFailing"

	allFire, storiesEnd = 26 * minute, 34 * minute
)

// resolvedByAGap lists the alerts that a short gap or a handover may resolve although their fault lasts.
func resolvedByAGap() []string {
	return []string{
		multiple, phantom, "BackgroundLeaderOnOldPrimary", "BackgroundLeaderForeignHolder", "BackgroundWorkerExhausted",
		loopStalled,
	}
}

func TestLongFailedScrapeOrShortGapResolvesNoAlert(t *testing.T) {
	t.Parallel()
	faults := slices.Concat(electionFaults(minute), ticketFaults(), faultsUnderEachLeader(), outagesWithoutGauges())
	faults = append(faults, slowExporter())
	requireStoryForEachAlert(t, faults)

	var stories []story
	for _, s := range faults {
		s.scrape = minute
		for alert, fires := range s.must {
			if fires[1] == forever && alert != missing && !slices.Contains(resolvedByAGap(), alert) {
				stories = append(stories, s.withGaps(fires[0]-3*minute, allFire))
			}
		}

		s.failedScrapes = span{allFire, allFire + minute}
		stories = append(stories, s)
	}
	ruler{evaluation: 30}.tell(t, storiesEnd, stories)

	const limit = "- A handover or a short gap can resolve"
	_, page := manual.Page(t, limit)
	_, named, _ := strings.Cut(page, limit)
	named, _, _ = strings.Cut(named, "\n- ")
	for _, rule := range shippedRules(t) {
		if strings.Contains(named, rule.Alert) != slices.Contains(resolvedByAGap(), rule.Alert) {
			t.Errorf("the manual and this test disagree on whether a gap resolves %s", rule.Alert)
		}
	}
}

func TestLongTicketsOutlastAHandoverButNoOutage(t *testing.T) {
	t.Parallel()
	var stories []story
	for _, s := range faultsUnderEachLeader() {
		outage := s
		outage.world = s.withoutLeader(span{allFire, forever})
		outage.must = map[string]span{missing: {allFire + 5*minute, forever}}
		for alert := range s.must {
			outage.once = []string{alert}
			outage.ended = map[string]int{alert: allFire + 4*minute}
		}

		handover := s
		handover.name += ", handover"
		handover.world = s.withoutLeader(span{allFire, forever})
		handover.replicas[1].terms = []span{{allFire + minute, forever}}
		handover.may = []string{gap}

		stories = append(stories, outage, handover)
	}
	ruler{evaluation: 30, only: allAlerts(t)}.tell(t, storiesEnd, stories)
}

// faultsUnderEachLeader last whichever replica leads, and their alerts depend on the leader's gauge.
func faultsUnderEachLeader() []story {
	failing := job{every: day * minute, fails: span{0, forever}}.heardFrom("replicas", "a job fails", storiesEnd)
	failing.must = lasts(loopFailing, 13*minute)

	idle := job{every: day * minute, idle: true}.heardFrom("replicas", "no run begins", storiesEnd)
	idle.must = lasts(loopOverdue, 17*minute)

	standby := story{name: "c cannot log in", world: steady(forever), must: lasts(standbyFailing, 10*minute)}
	standby.scrape = minute
	standby.ofEach = func(r replica, now int, export exportFunc) {
		attempts := max(0, now-begins) / checkInterval
		export("plexsphere_background_leader_failed_attempts_total", "", attempts*one(r.instance == "c"))
	}

	return []story{failing, idle, standby}
}

func outagesWithoutGauges() (stories []story) {
	free, down, standby := steady(begins), steady(begins), steady(begins)
	down.databaseDown = span{begins, forever}
	standby.standby = span{begins, forever}

	for name, w := range map[string]world{
		"free": free, "down": down, "standby": standby, "crashing": crashing("crashing", 30, false, storiesEnd),
	} {
		w.replicasAre = unscraped
		stories = append(stories, story{name: name, world: w, must: lasts(missing, 10*minute)})
	}
	return stories
}

// withGaps adds a gap at each time. It lasts one scrape interval, so that exactly one scrape of each replica meets it.
func (s story) withGaps(times ...int) story {
	s.name += ", gaps"
	s.may = []string{gap}
	for _, at := range times {
		s.world = s.withoutLeader(span{at, at + s.scrape})
	}
	return s
}

// withoutLeader returns a copy of the world, with that time cut out of each term.
func (w *world) withoutLeader(during span) world {
	cut := *w
	cut.replicas = slices.Clone(w.replicas)
	for i, r := range w.replicas {
		var parts []span
		for _, term := range r.terms {
			parts = append(parts, span{term[0], min(term[1], during[0])}, span{max(term[0], during[1]), term[1]})
		}
		cut.replicas[i].terms = slices.DeleteFunc(parts, func(part span) bool { return part[0] >= part[1] })
	}
	return cut
}
