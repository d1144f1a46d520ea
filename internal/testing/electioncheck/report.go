package electioncheck

import (
	"fmt"
	"strings"
	"time"
)

// Report has the number of events in a history, and the longest times that Check measured.
type Report struct {
	Interval, Slack time.Duration

	Terms, Jobs, Increments int
	Grants                  int           // how often a session got the lock
	LongestFree             time.Duration // for which no healthy replica took the free lock
	Faults                  map[Fault]Measured
}

// Measured has the results for one kind of fault. The times include only faults that did not coincide with others.
type Measured struct {
	Count    int
	Demotion time.Duration // from the fault, or the end of a Pause, to the end of the term
	LockFree time.Duration // from the fault to the release of the lock
	Overlap  time.Duration // during which two replicas led
}

// Add adds the counts of another report and keeps the longer times.
func (r *Report) Add(other Report) {
	r.Interval, r.Slack = other.Interval, other.Slack
	r.Terms += other.Terms
	r.Jobs += other.Jobs
	r.Increments += other.Increments
	r.Grants += other.Grants
	r.LongestFree = max(r.LongestFree, other.LongestFree)
	for f, m := range other.Faults {
		r.measure(f, m)
	}
}

func (r *Report) measure(f Fault, m Measured) {
	if r.Faults == nil {
		r.Faults = make(map[Fault]Measured)
	}
	old := r.Faults[f]
	r.Faults[f] = Measured{
		Count:    old.Count + m.Count,
		Demotion: max(old.Demotion, m.Demotion),
		LockFree: max(old.LockFree, m.LockFree),
		Overlap:  max(old.Overlap, m.Overlap),
	}
}

// String prints each time and its limit, in check intervals.
func (r Report) String() string {
	var text strings.Builder
	in := func(d time.Duration) float64 { return float64(d) / float64(r.Interval) }
	fmt.Fprintf(&text, "%d terms, %d jobs, %d increments, %d grants; ", r.Terms, r.Jobs, r.Increments, r.Grants)
	fmt.Fprintf(&text, "interval %v, slack %v; lock free for at most %.2f of 1\n", r.Interval, r.Slack, in(r.LongestFree))
	for _, f := range Faults() {
		if m, b := r.Faults[f], f.Bounds(); m.Count > 0 {
			fmt.Fprintf(&text, "%-18s %6d times: demotion %.2f of %d, lock free %.2f of %d, overlap %.2f of %d\n",
				f, m.Count, in(m.Demotion), b.Demote, in(m.LockFree), b.LockFree, in(m.Overlap), b.Overlap)
		}
	}
	return text.String()
}
