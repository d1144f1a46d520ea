package lockwatch

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestPlan(t *testing.T) {
	const ask, read, s = false, true, time.Second
	now := playStart()
	// A token arrives every 10 seconds.
	with := func(tokens, readAgo time.Duration) budget {
		return budget{s, 0.1, s, now.Add(-readAgo), now.Add(-tokens * 10 * s)}
	}
	for name, test := range map[string]struct {
		situation
		want step
	}{
		"first poll":       {situation{budget: newBudget(Config{}.withDefaults())}, step{read, s}},
		"free":             {situation{budget: with(1, s)}, step{read, s}},
		"free, no token":   {situation{budget: with(0, s)}, step{read, 10 * s}},
		"refused":          {situation{budget: with(2, s), backoff: 8 * s}, step{read, 8 * s}},
		"led":              {situation{budget: with(2, 14*s), canAsk: true}, step{ask, s}},
		"led, old reading": {situation{budget: with(2, 15*s), canAsk: true}, step{read, s}},
		"led, last token":  {situation{budget: with(1, 15*s), canAsk: true}, step{ask, s}},
		"doubt":            {situation{budget: with(2, s), canAsk: true, isInDoubt: true}, step{read, s}},
		"doubt, one token": {situation{budget: with(1, s), canAsk: true, isInDoubt: true}, step{ask, s}},
		"gone":             {situation{budget: with(1, s), canAsk: true, isSearching: true}, step{read, s}},
		"gone, no token":   {situation{budget: with(0, s), canAsk: true, isSearching: true}, step{ask, s}},
		"read on credit":   {situation{budget: with(-1, s), canAsk: true, hasRead: true}, step{ask, 10 * s}},
	} {
		if got := plan(test.situation, now); got != test.want {
			t.Errorf("%s: %+v, want %+v", name, got, test.want)
		}
	}
}

// Reading pg_locks takes a second. Whatever happens to leaders and connections, that is at most 2 % of an hour, and
// three readings more.
func TestReadingPgLocksKeepsToTheDutyCycle(t *testing.T) {
	const cost = time.Second
	for name, test := range map[string]struct{ held, free, connected time.Duration }{
		"one leader":         {held: 2 * time.Hour, connected: 2 * time.Hour},
		"no leader":          {free: 2 * time.Hour, connected: 2 * time.Hour},
		"leaders flap":       {held: 3 * time.Second, free: time.Second, connected: 2 * time.Hour},
		"leaders follow":     {held: 7 * time.Second, connected: 2 * time.Hour},
		"leaders pause":      {held: 51 * time.Second, free: 20 * time.Second, connected: 2 * time.Hour},
		"connections break":  {held: 2 * time.Hour, connected: time.Second},
		"both happens often": {held: 11 * time.Second, free: 2 * time.Second, connected: 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := situation{budget: newBudget(Config{}.withDefaults()), hasRead: true}
				var spent, leader, connection time.Duration // the last two are numbers
				for begin := time.Now(); time.Since(begin) < time.Hour; {
					start, at := time.Now(), time.Since(begin)
					isHeld := at%(test.held+test.free) < test.held
					isGone := !isHeld || leader != at/(test.held+test.free)
					s.isSearching = isGone
					if s.hasRead = connection != at/test.connected || plan(s, start).reads; s.hasRead {
						time.Sleep(cost)
						spent += cost
						s.budget.spend(start, cost)
						leader, connection, s.canAsk = at/(test.held+test.free), at/test.connected, isHeld
					}
					time.Sleep(time.Until(start.Add(plan(s, time.Now()).wait)))
				}
				if limit := time.Hour/50 + 3*cost; spent > limit {
					t.Errorf("reading took %v, want at most %v", spent, limit)
				}
			})
		})
	}
}

// Nobody leads, and every second reading takes a second.
func TestFastReadingsDoNotPayForSlowOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := situation{budget: newBudget(Config{}.withDefaults()), hasRead: true}
		var spent time.Duration
		cost, next := time.Second, time.Millisecond
		for begin := time.Now(); time.Since(begin) < time.Hour; cost, next = next, cost {
			start := time.Now()
			time.Sleep(cost)
			spent += cost
			s.budget.spend(time.Now().Add(-cost), cost)
			time.Sleep(time.Until(start.Add(plan(s, time.Now()).wait)))
		}
		if limit := time.Hour/50 + 3*time.Second; spent > limit {
			t.Errorf("reading took %v, want at most %v", spent, limit)
		}
	})
}

// One reading takes 4 seconds, for example because another session had locked pg_database. The next poll starts as soon
// as usual, whether a session holds the lock or not. If that one has to read pg_locks, it may.
func TestSlowReadingDoesNotDelayTheNextPoll(t *testing.T) {
	for name, isHeld := range map[string]bool{"held": true, "free": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := situation{budget: newBudget(Config{}.withDefaults()), hasRead: true}
				s.canAsk, s.isSearching = isHeld, true
				for _, cost := range []time.Duration{time.Millisecond, time.Millisecond, 4 * time.Second} {
					time.Sleep(plan(s, time.Now()).wait)
					time.Sleep(cost)
					s.budget.spend(time.Now().Add(-cost), cost)
				}
				if got, want := plan(s, time.Now()), (step{true, time.Second}); got != want {
					t.Errorf("%+v, want %+v", got, want)
				}
			})
		})
	}
}

// The first poll reads pg_locks in 10 ms, and the leader stays.
func TestPgLocksIsReadEvery15Seconds(t *testing.T) {
	for interval, want := range map[time.Duration]time.Duration{
		200 * time.Millisecond: 3 * time.Second,
		time.Second:            15 * time.Second,
		5 * time.Second:        15 * time.Second,
		8 * time.Second:        8 * time.Second,
		10 * time.Second:       10 * time.Second,
		15 * time.Second:       15 * time.Second,
		time.Minute:            time.Minute,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := situation{budget: newBudget(Config{PollInterval: interval}.withDefaults()), canAsk: true}
			begin := time.Now()
			time.Sleep(10 * time.Millisecond)
			s.budget.spend(begin, 10*time.Millisecond)
			time.Sleep(interval - 10*time.Millisecond)
			for !plan(s, time.Now()).reads {
				time.Sleep(interval)
			}
			if got := time.Since(begin); got != want {
				t.Errorf("with a poll every %v: next reading after %v, want %v", interval, got, want)
			}
		})
	}
}
