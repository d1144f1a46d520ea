//go:build long

package alerts_test

import (
	"fmt"
	"testing"
)

const targetDown, onStandby = "LeaderExporterTargetDown", "LeaderExporterOnStandby"

// tellAtBothIntervals tells the stories with scrapes every 15 and 60 seconds. They get the time that a page takes.
func (r ruler) tellAtBothIntervals(t *testing.T, end int, stories func(wait int) []story) {
	t.Helper()
	var all []story
	for _, interval := range []int{15, 60} {
		for _, s := range stories(interval + 2*minute + 15) {
			s.name, s.scrape = fmt.Sprint(s.name, " ", interval), interval
			all = append(all, s)
		}
	}
	r.tell(t, end, all)
}

// A second outage begins while the page for the first one fires.
func TestLongNoDatabaseHidesAnother(t *testing.T) {
	t.Parallel()
	const second = 10 * minute
	ruler{evaluation: 15, only: allAlerts(t)}.tellAtBothIntervals(t, 22*minute, func(wait int) []story {
		first, later := span{begins + wait, forever}, span{second + wait, forever}
		preview, shop := ledDuring("", "preview", span{0, begins}), ledDuring("", "shop", span{0, second})
		recovers := ledDuring("", "shop", span{0, begins}, span{second, forever})
		dropped, droppedEarly := ledDuring("", "preview", span{0, forever}), ledDuring("", "preview", span{0, forever})
		dropped.unlisted, droppedEarly.unlisted = span{second, forever}, span{minute, forever}
		return []story{
			{
				name: "the preview, then production", world: watching(ledDuring("", "postgres"), preview, shop),
				must: map[string]span{missing + "preview": first, missing + "shop": later, missing: later},
			},
			{
				name: "all fail, and one recovers", world: watching(preview, recovers), once: []string{gap},
				must: map[string]span{
					missing + "preview": first, missing + "shop": {first[0], second}, missing: {first[0], second},
				},
				ended: map[string]int{missing + "shop": second + 75, missing: second + wait},
			},
			{
				// The page of the whole deployment begins before that of the database ends.
				name:  "the other database is dropped while it leads",
				world: watching(dropped, ledDuring("", "shop", span{0, begins})),
				must:  map[string]span{missing + "shop": {first[0], 18 * minute}, missing: {15 * minute, forever}},
			},
			{
				name: "it was dropped long before", world: watching(droppedEarly, ledDuring("", "shop", span{0, 12 * minute})),
				must: map[string]span{missing: {12*minute + wait, forever}},
			},
		}
	})
}

func TestLongPageOfOneDatabaseMutesNoTicketOfAnother(t *testing.T) {
	t.Parallel()
	const end, alert = 42 * minute, missing + "preview"
	ruler{evaluation: minute}.tellAtBothIntervals(t, end, func(int) []story {
		shop, preview := ledDuring("", "shop", span{0, forever}), ledDuring("", "preview", span{0, minute})
		withPage := func(ticket string, from int) map[string]span {
			return map[string]span{alert: {5 * minute, forever}, ticket: {from * minute, forever}}
		}
		hangs := database{name: "shop", world: job{every: 5 * minute, takes: forever}.play(end)}
		foreign, down, standby := shop, ledDuring("other", "idle"), ledDuring("other", "idle")
		foreign.ofLock = func(_ int, export exportFunc) { export("leader_lock_foreign_holder", ofLock, 1) }
		down.databaseDown, standby.standby = span{begins, forever}, span{begins, forever}

		// The page says all about the preview's own job and holder.
		explained := preview
		explained.stranger, explained.ofLock = span{minute, forever}, job{every: 5 * minute, dropped: minute}.play(end).ofLock
		return []story{
			{name: "a job hangs", world: watching(preview, hangs), must: withPage(loopOverdue, 36)},
			{name: "a foreign holder", world: watching(preview, foreign), must: withPage("BackgroundLeaderForeignHolder", 7)},
			{name: "a server is down", world: watching(preview, shop, down), must: withPage(targetDown, 12)},
			{name: "a standby", world: watching(preview, shop, standby), must: withPage(onStandby, 12)},
			{name: "one fault", world: watching(explained, shop), must: map[string]span{alert: {5 * minute, forever}}},
		}
	})
}
