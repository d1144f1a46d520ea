package console

import (
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// judgedTerm is a term with what the status page says about it.
type judgedTerm struct {
	status.Term
	Gaps    []measuredGap `json:"gaps"`
	State   string        `json:"state"`
	Seconds float64       `json:"seconds"`
	AtLeast bool          `json:"at_least"` // polls have missed its start or its end
}

type measuredGap struct {
	history.Gap
	Seconds float64 `json:"seconds"`
}

func judge(t status.Term) judgedTerm {
	kind, gaps := t.Judge()
	length, isExact := t.Length()
	judged := judgedTerm{Term: t, Gaps: []measuredGap{}, State: "unknown", Seconds: length.Seconds(), AtLeast: !isExact}
	switch kind {
	case status.Led:
		judged.State = "led"
	case status.Gap:
		judged.State = "did not lead"
	}
	for _, gap := range gaps {
		judged.Gaps = append(judged.Gaps, measuredGap{gap, gap.End.Sub(gap.Start).Seconds()})
	}
	return judged
}

// printWithGaps adds a row for a term, and below it one for each of its gaps that overlaps the period of the query.
func printWithGaps(table *longTable, t judgedTerm, q history.Query) {
	format := func(at time.Time) string { return at.UTC().Format(termLayout) }
	length, _ := t.Length()
	end, lasted := "unknown", length.Round(time.Millisecond).String()
	switch {
	case t.Ongoing:
		end = "ongoing"
	case t.End != nil:
		end = format(*t.End)
	}
	if t.AtLeast {
		lasted = "at least " + lasted
	}
	table.add("%s\t%s\t%s\t%s\t%s\t%s\t%s\t%v\t%s\t%s\t%s\n", format(t.Start), end, lasted, t.State,
		t.Target, t.Datname, t.Lock, pid(t.PID), orDash(t.ApplicationName), orDash(t.Usename), orDash(t.ClientAddr))
	add := func(from, to time.Time, end, state string) {
		if to.After(from) && to.After(q.From) && (q.To.IsZero() || from.Before(q.To)) {
			table.add("  %s\t%s\t%v\t%s\t%s\t%s\t%s\t-\t-\t-\t-\n",
				format(from), end, to.Sub(from).Round(time.Millisecond), state, t.Target, t.Datname, t.Lock)
		}
	}
	seen := t.LastSeen
	for _, gap := range t.Gaps {
		add(gap.Start, gap.End, format(gap.End), gapState(gap.Cause))
		if gap.End.After(seen) {
			seen = gap.End
		}
	}
	const longestLag = 2 * time.Minute // a file has the last poll of a minute ago, and clocks differ
	if t.End == nil && time.Since(seen) > longestLag {
		add(seen, time.Now(), "now", gapState(history.Unknown))
	}
}

// gapState calls only those periods a gap that the status page draws as one.
func gapState(cause history.Cause) string {
	switch cause {
	case history.Handover, history.Unknown, history.Unverified:
		return string(cause)
	default:
		return "gap: " + string(cause)
	}
}
