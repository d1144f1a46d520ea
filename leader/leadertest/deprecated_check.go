package leadertest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/leader"
)

// Config configures History.Check.
//
// Deprecated: See [History].
type Config struct {
	CheckInterval time.Duration // of the electors; default: leader.DefaultCheckInterval
	Slack         time.Duration // is added to each limit
}

// Violation is a guarantee that the election did not keep.
//
// Deprecated: See [History].
type Violation struct {
	Rule string // "H1" to "H9", or "H0" for an invalid event
	At   time.Time
	Text string
}

func (v *Violation) Error() string {
	return "leadertest: " + v.Rule + " at " + v.At.Format(time.RFC3339Nano) + ": " + v.Text
}

// Report has the number of events in a History, and the longest times in it.
//
// Deprecated: See [History].
type Report struct {
	CheckInterval, Slack time.Duration

	Terms, Units, Increments, Grants, Gaps           int
	WorstOverlap, WorstGap, WorstOrphan, LongestTail time.Duration

	Faults map[Fault]Measured
}

// Measured has the results for one kind of fault.
//
// Deprecated: See [History].
type Measured electioncheck.Measured

// Check judges the history by the guarantees of docs/leader.md. Its error joins a *Violation for each broken one, and
// the error of the Sink.
func (h *History) Check(config Config) (Report, error) {
	t := translateEvents(h.Events())
	found, err := t.out.Check(cmp.Or(max(config.CheckInterval, 0), leader.DefaultCheckInterval), max(config.Slack, 0))
	r := Report{
		CheckInterval: found.Interval, Slack: found.Slack, Terms: found.Terms, Units: found.Jobs,
		Increments: found.Increments, Grants: found.Grants, Gaps: found.TimesFree, WorstGap: found.LongestFree,
		LongestTail: t.longestTail, Faults: make(map[Fault]Measured),
	}
	for f, m := range found.Faults {
		r.Faults[Fault(f)] = Measured(m)
		r.WorstOverlap, r.WorstOrphan = max(r.WorstOverlap, m.Overlap), max(r.WorstOrphan, m.LockFree)
	}
	violations := t.invalid
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		knowsHolders := r.Grants > 0 && !t.hasUnnamedHolder // recording them is optional
		for _, err := range joined.Unwrap() {
			if v, ok := errors.AsType[*electioncheck.Violation](err); ok && (v.Rule != "H9" || knowsHolders) {
				violations = append(violations, &Violation{v.Rule, cmp.Or(v.At, t.now), r.describe(v)})
			}
		}
	}
	slices.SortStableFunc(violations, func(a, b *Violation) int { return a.At.Compare(b.At) })
	h.mu.Lock()
	defer h.mu.Unlock()
	errs := []error{h.sinkErr}
	for _, v := range violations {
		errs = append(errs, v)
	}
	return r, errors.Join(errs...)
}

// describe keeps the texts that the released example of Check prints.
func (r Report) describe(v *electioncheck.Violation) string {
	length := fmt.Sprintf("%v, that is %.4g intervals of at most", v.To-v.From, r.intervals(v.To-v.From))
	switch {
	case v.Replica != "" && v.Rule == "H5" && v.Fault != electioncheck.Pause:
		return fmt.Sprintf("%s led on until %v after the fault %q at %v: %s %d",
			v.Replica, v.To, v.Fault, v.From, length, v.Fault.Bounds().Demote)
	case v.Replica != "" && v.Rule == "H7":
		span := fmt.Sprintf("from %v to %v", v.From, v.To)
		return fmt.Sprintf("the lock was free %s, and %s healthy %s: %s 1", span, v.Replica, span, length)
	default:
		return v.Text
	}
}

func (r Report) intervals(d time.Duration) float64 { return d.Seconds() / r.CheckInterval.Seconds() }

// String prints each time and its limit, in check intervals.
func (r Report) String() string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "%d terms, %d units, %d increments, %d grants; interval %v, slack %v\n"+
		"lock free with a healthy replica there: %d times, at worst %.2f of 1; work after its term: at worst %.2f\n"+
		"fault\tcount\tdemotion\tlock free\toverlap\n", r.Terms, r.Units, r.Increments, r.Grants, r.CheckInterval,
		r.Slack, r.Gaps, r.intervals(r.WorstGap), r.intervals(r.LongestTail))
	for _, f := range Faults() {
		if m, b := r.Faults[f], f.Bounds(); m.Count > 0 {
			fmt.Fprintf(w, "%s\t%d\t%.2f of %d\t%.2f of %d\t%.2f of %d\n", f, m.Count,
				r.intervals(m.Demotion), b.Demote, r.intervals(m.LockFree), b.LockFree, r.intervals(m.Overlap), b.Overlap)
		}
	}
	_ = w.Flush() // writing to memory cannot fail
	return text.String()
}
