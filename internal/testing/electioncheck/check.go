package electioncheck

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// maxPerRule limits how many violations of one rule Check lists. One bug can cause a million.
const maxPerRule = 10

// checker checks one history.
type checker struct {
	*timeline
	interval   time.Duration
	slack      time.Duration
	report     Report
	violations map[string]int // number of violations by rule
	errs       []error
}

// Check checks that the election kept its guarantees. It returns an error for each violation, joined into one. The text
// of each error starts with the rule:
//
//   - H1: Only one session holds the lock.
//   - H2: Each term has a higher fence than the previous one.
//   - H3: Two replicas lead at once only after a fault has ended the session of one of them. This lasts for at most two
//     intervals. After a pause, it lasts for at most one interval.
//   - H4: A job starts only during a term, with the fence of that term. No job starts in a term in which the replica
//     was paused or cut off for more than three intervals.
//   - H5: After a fault, the replica stops leading within [Bounds].Demote.
//   - H6: After a fault, the server releases the lock within [Bounds].LockFree.
//   - H7: If the lock is free, a healthy replica takes it within one interval.
//   - H8: The counter was set to each value up to the final one, and only once.
//   - H9: A term begins within one interval after the server granted the lock to the replica, or within four if the
//     replica still has it.
//
// H5 and H6 do not apply if another fault cuts off or pauses the same replica at about the same time.
//
// interval is the CheckInterval of the electors. slack is added to each limit, for the delays of networks, schedulers
// and watchers. In a bubble, it is 0.
func (h *History) Check(interval, slack time.Duration) (Report, error) {
	events := h.Events()
	c := &checker{
		timeline: newTimeline(events), interval: interval, slack: slack, violations: make(map[string]int),
		report: Report{Interval: interval, Slack: slack},
	}
	for _, e := range events {
		if e.Kind == FaultBegan {
			c.report.measure(e.Fault, Measured{Count: 1})
		}
	}
	for _, r := range c.replicas {
		c.report.Terms += len(r.terms)
		c.report.Jobs += len(r.jobs)
		c.report.Grants += len(r.holds)
		c.checkJobs(r) // first, because it finds the fences of the terms
		c.checkBounds(r)
		c.checkFreeLock(r)
		c.checkGrants(r)
	}
	c.checkHolds()
	c.checkFences()
	c.checkOverlaps()
	c.checkCounter()
	for rule, count := range c.violations {
		if count > maxPerRule {
			c.errs = append(c.errs, fmt.Errorf("%s: %d violations in all", rule, count))
		}
	}
	return c.report, errors.Join(c.errs...)
}

func (c *checker) addViolation(rule string, at time.Duration, format string, args ...any) {
	c.violations[rule]++
	if c.violations[rule] <= maxPerRule {
		moment := c.start.Add(at).Format(time.StampMicro)
		c.errs = append(c.errs, fmt.Errorf("%s at %s (%v): %s", rule, moment, at, fmt.Sprintf(format, args...)))
	}
}

// intervals returns the length of n check intervals.
func (c *checker) intervals(n int) time.Duration { return time.Duration(n) * c.interval }

// all returns the periods of all replicas, sorted by from.
func (c *checker) all(of func(*replica) periods) periods {
	var all periods
	for _, r := range c.replicas {
		all = append(all, of(r)...)
	}
	slices.SortStableFunc(all, byStart)
	return all
}
