package web

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

const (
	// timelineWidth is the length of a timeline in the units of its picture.
	timelineWidth = 1000
	// minGapWidth keeps a short gap visible. It is two pixels on a phone.
	minGapWidth = 7
	// listedGaps is the maximum number of gaps in the list below a timeline.
	listedGaps = 5
)

// timeline is the part of a [status.Timeline] that the page shows.
type timeline struct {
	From, To time.Time
	Periods  []status.Period // oldest first; the first can begin before From
}

// newTimeline selects the periods after from. The timeline starts later if nothing is known about its beginning. It has
// no periods if nothing is known at all.
func newTimeline(periods []status.Period, from, now time.Time) timeline {
	for i, p := range periods {
		if p.To.After(from) && p.Kind != status.Unseen {
			if p.From.After(from) {
				from = p.From
			}
			return timeline{From: from, To: now, Periods: periods[i:]}
		}
	}
	return timeline{}
}

// addTimeline writes the picture, its labels and the list of gaps.
func (m *markup) addTimeline(t timeline) {
	m.add(`<figure>
<svg class="timeline" viewBox="0 0 %v 20" preserveAspectRatio="none" role="img" aria-label="Who led since %s">
<rect class="handover" x="0" y="3" width="100%%" height="14"></rect>
`, timelineWidth, formatTime(t.From))
	var gaps []status.Period
	for _, p := range t.Periods {
		when := formatTime(p.From) + " to " + formatTime(p.To)
		switch p.Kind {
		case status.Led:
			m.addBar(t, p, "term", p.Holder+", "+when)
		case status.Unseen:
			m.addBar(t, p, "unknown", "Unknown, "+when)
		case status.Gap:
			gaps = append(gaps, p)
		case status.Handover: // the background shows it
		}
	}
	for _, gap := range gaps { // last, so that no other bar hides them
		m.addBar(t, gap, "gap", t.describe(gap))
	}
	m.add(`</svg>
<figcaption><div class="axis"><span>%s, %s ago</span> <span>now</span></div>
<div class="legend"><span class="term">Leader</span> <span class="gap">Gap: nobody led</span>
<span class="handover">Handover</span> <span class="unknown">Unknown</span></div></figcaption>
</figure>
`, formatTime(t.From), age(t.To, t.From))
	if len(gaps) > 0 {
		m.addGaps(t, gaps)
	}
}

// addBar draws a period. Each kind has its own height, so that you can tell them apart without colours.
func (m *markup) addBar(t timeline, p status.Period, class, title string) {
	least, height := 1.0, 14
	switch p.Kind {
	case status.Gap:
		least, height = minGapWidth, 20
	case status.Unseen:
		height = 6
	}
	width := max(t.x(p.To)-t.x(p.From), least)
	x := min(t.x(p.From), timelineWidth-width)
	m.add(`<rect class="%s" x="%s" y="%v" width="%s" height="%v"><title>%s</title></rect>`+"\n",
		class, fmt.Sprintf("%.2f", x), (20-height)/2, fmt.Sprintf("%.2f", width), height, title)
}

func (t timeline) x(at time.Time) float64 {
	return timelineWidth * min(1, max(0, float64(at.Sub(t.From))/float64(max(1, t.To.Sub(t.From)))))
}

// addGaps lists the newest gaps, newest first.
func (m *markup) addGaps(t timeline, gaps []status.Period) {
	earlier := max(0, len(gaps)-listedGaps)
	m.add(`<ul class="gaps">` + "\n")
	for _, gap := range slices.Backward(gaps[earlier:]) {
		m.add("<li>%s</li>\n", t.describe(gap))
	}
	if earlier > 0 {
		m.add("<li>And %v more. Point at a gap on the timeline to see its length and cause.</li>\n", earlier)
	}
	m.add("</ul>\n")
}

// describe says how long a gap was, and why nobody led.
func (t timeline) describe(gap status.Period) string {
	length := age(gap.To, gap.From)
	if d := gap.To.Sub(gap.From); d < 2*time.Minute {
		length = fmt.Sprintf("%.1f seconds", d.Seconds())
	}
	if !gap.To.Before(t.To) {
		length += " so far"
	}
	return fmt.Sprintf("Gap of at least %s, from %s: %s.", length, formatTime(gap.From), cause(gap))
}

func cause(gap status.Period) string {
	holder := cmp.Or(gap.Holder, "a session")
	switch gap.Cause {
	case lockwatch.VerdictFree:
		return "no session held the lock exclusively"
	case lockwatch.VerdictPrepared:
		return "a prepared transaction held the lock"
	case lockwatch.VerdictNoReplica:
		return holder + " held the lock, but is not a replica"
	case lockwatch.VerdictSilent:
		return holder + " held the lock, but was silent"
	case lockwatch.VerdictWaiting:
		return holder + " waited for transactions of an earlier leader"
	default:
		return holder + " held the lock, but did not lead"
	}
}
