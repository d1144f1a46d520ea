package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

// tour takes the steps one after another, and tells what follows from their faults.
type tour struct {
	*stack
	seen  Observation       // the last observation
	pages map[string]string // last status of each page of this step, by name
	fatal error             // ends the demo, whereas a step that fails does not
}

// takeTour takes all steps, and adds their failures to s.missed. It returns an error only if the demo must end.
func (s *stack) takeTour(ctx context.Context) error {
	t := &tour{stack: s}
	s.say("The tour: exactly one replica must lead, so the gauge plexsphere_background_leader must sum to 1.")
	steps := t.steps()
	for i, step := range steps {
		s.say("Step %d of %d: %s", i+1, len(steps), step.title)
		err := t.take(ctx, step)
		if t.fatal != nil {
			return t.fatal
		}
		if err != nil {
			s.missed = append(s.missed, fmt.Errorf("step %d of the tour failed: %w", i+1, err))
		}
	}
	s.touring = false
	s.say("The tour is over: %d of %d steps went as described. The demo keeps running.",
		len(steps)-len(s.missed), len(steps))
	return nil
}

// take injects the fault of a step, waits for what must follow, and heals the fault even if that does not come.
func (t *tour) take(ctx context.Context, step step) error {
	t.pages = make(map[string]string)
	if err := t.await(ctx, t.healthy); err != nil {
		return err
	}
	err := t.try(ctx, step.inject)
	if err == nil {
		err = t.await(ctx, step.effect)
	}
	if step.page == "" {
		if err == nil {
			t.say("  Now %s. Nobody was paged.", t.state())
		}
		return err
	}
	if err == nil {
		t.say("  Now %s. Waiting for the page.", t.state())
		err = t.await(ctx, func(ctx context.Context) error { return t.paged(ctx, step.page) })
	}
	healErr := t.try(ctx, step.heal)
	if healErr == nil {
		healErr = t.await(ctx, t.resolved)
	}
	if healErr == nil {
		t.say("  Now %s.", t.state())
	}
	return cmp.Or(err, healErr)
}

// patience limits each wait. The slowest fact is the page for two leaders: it takes 15 check intervals and some scrapes
// if the first leader is new.
func (t *tour) patience() time.Duration { return 20*t.cfg.CheckInterval + 30*t.cfg.scrapeEvery() }

// await observes until the fact returns nil. If that takes too long, it prints and returns the fact's last error.
func (t *tour) await(ctx context.Context, fact func(context.Context) error) error {
	var why error
	begin := time.Now()
	t.fatal = t.until(ctx, func(seen Observation) (bool, error) {
		t.seen = seen
		t.tellPages()
		why = fact(ctx)
		return why == nil || time.Since(begin) > t.patience(), nil
	})
	if why != nil {
		why = fmt.Errorf("after %v, %w", t.patience(), why)
	}
	return t.tellFailure(ctx, why)
}

// try injects or heals a fault, unless the demo must end. It prints and returns the error.
func (t *tour) try(ctx context.Context, action func(context.Context) error) error {
	if t.fatal != nil {
		return t.fatal
	}
	bounded, cancel := context.WithTimeout(ctx, t.patience())
	defer cancel()
	return t.tellFailure(ctx, action(bounded))
}

// tellFailure prints and returns err, unless the demo must end. So Ctrl-C does not count as a failure.
func (t *tour) tellFailure(ctx context.Context, err error) error {
	if t.fatal = errors.Join(t.fatal, ctx.Err()); t.fatal != nil {
		return t.fatal
	}
	if err != nil {
		t.say("  FAILED: %v", err)
	}
	return err
}

// tellPages prints the pages that have arrived or were resolved. It leaves out tickets.
func (t *tour) tellPages() {
	for _, alert := range t.newAlerts() {
		if alert.Labels["severity"] != "critical" {
			continue
		}
		name := alert.Labels["alertname"]
		if t.pages[name] = alert.Status; alert.Status == Firing {
			t.say("  PAGE %s: %s", name, alert.Annotations["summary"])
		} else {
			t.say("  RESOLVED %s", name)
		}
	}
}

// state says what the replicas and the exporter reported last.
func (t *tour) state() string {
	sees := "sees " + t.seen.Holder + " hold the lock"
	if t.seen.Holder == unknown {
		sees = "cannot say who holds the lock"
	}
	return fmt.Sprintf("the sum is %d, and the exporter %s", len(t.seen.claims), sees)
}
