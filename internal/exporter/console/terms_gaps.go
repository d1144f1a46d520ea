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

// shownState is the State for the table. If the holder led for only a part of the term, it says for how long.
func (t judgedTerm) shownState() string {
	length, _ := t.Length()
	var led time.Duration
	isPartial := false

	for _, p := range t.Periods() {
		if p.Kind == status.Led {
			led += p.Length()
		} else if p.To.After(t.Start) && p.From.Before(t.Start.Add(length)) {
			isPartial = true
		}
	}

	if isPartial && led > 0 {
		return "led for " + led.Round(time.Millisecond).String()
	}
	return t.State
}

// gapPrinter fills the table of terms with their gaps.
type gapPrinter struct {
	table  *longTable
	query  history.Query
	source History
	newest map[status.LockName]time.Time // the start of each lock's newest term
}

// isNewest reports whether the lock has had no later term. The list does not tell: its period can leave later terms
// out, and a term of an earlier cluster or key never ends.
func (p gapPrinter) isNewest(t status.Term) (bool, error) {
	name := t.LockName()
	newest, isKnown := p.newest[name]

	if !isKnown {
		newest = t.Start
		if p.query.HasPeriod() && !t.Ongoing {
			q := name.Query()
			q.Limit = 1
			if _, err := p.source.Each(q, func(last status.Term) error {
				newest = last.Start
				return nil
			}); err != nil {
				return false, err
			}
		}
		p.newest[name] = newest
	}

	return !newest.After(t.Start), nil
}

// print adds a row for a term, and below it one for each of its gaps that overlaps the period of the query.
func (p gapPrinter) print(t judgedTerm) error {
	isNewest, err := p.isNewest(t.Term)
	if err != nil {
		return err
	}

	p.printTerm(t)

	seen := t.LastSeen // up to when the record says what happened
	if t.End != nil {
		seen = *t.End
	}
	for i, gap := range t.Gaps {
		end := formatTime(gap.End)
		atLeast := ""
		// No poll has seen it end. Unknown time is recorded only by the poll that ends it.
		if isNewest && i == len(t.Gaps)-1 && !gap.End.Before(seen) && gap.Cause != history.Unknown {
			end = "ongoing"
			atLeast = "at least "
			if p.source.hasStopped(t.LockName(), gap.End) {
				end = "unknown"
			}
		}

		p.printGap(t.Term, gap.Gap, end, atLeast)
		if gap.End.After(seen) {
			seen = gap.End
		}
	}

	if isNewest && p.source.hasStopped(t.LockName(), seen) {
		p.printGap(t.Term, history.Gap{Start: seen, End: time.Now(), Cause: history.Unknown}, "now", "")
	}

	return nil
}

func (p gapPrinter) printTerm(t judgedTerm) {
	length, _ := t.Length()
	end := "unknown"
	lasted := length.Round(time.Millisecond).String()

	switch {
	case t.Ongoing && p.source.hasStopped(t.LockName(), t.LastSeen): // the exporter has lost its server
		t.AtLeast = true
	case t.Ongoing:
		end = "ongoing"
	case t.End != nil:
		end = formatTime(*t.End)
	}
	if t.AtLeast {
		lasted = "at least " + lasted
	}

	p.table.add("%s\t%s\t%s\t%s\t%s\t%s\t%s\t%v\t%s\t%s\t%s\n", formatTime(t.Start), end, lasted, t.shownState(),
		t.Target, t.Datname, t.Lock, pid(t.PID), orDash(t.ApplicationName), orDash(t.Usename), orDash(t.ClientAddr))
}

func (p gapPrinter) printGap(t status.Term, gap history.Gap, end, atLeast string) {
	if q := p.query; gap.End.After(gap.Start) && gap.End.After(q.From) && (q.To.IsZero() || gap.Start.Before(q.To)) {
		p.table.add("  %s\t%s\t%s%v\t%s\t%s\t%s\t%s\t-\t-\t-\t-\n", formatTime(gap.Start), end, atLeast,
			gap.End.Sub(gap.Start).Round(time.Millisecond), gapState(gap.Cause), t.Target, t.Datname, t.Lock)
	}
}

func formatTime(at time.Time) string { return at.UTC().Format(termLayout) }

// gapState calls only those periods a gap that the status page draws as one.
func gapState(cause history.Cause) string {
	switch cause {
	case history.Handover, history.Unknown, history.Unverified:
		return string(cause)
	default:
		return "gap: " + string(cause)
	}
}
