package health_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/health"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// crash lets leaders come and go for so many seconds. Each lasts for a time, and the last one still leads.
func (w *world) crash(seconds, each int) {
	for i := range seconds / each {
		w.run(1, free)
		w.run(each-1, fmt.Sprint("api-", i%2))
	}
}

func TestLeadersThatKeepCrashingAreNotGreen(t *testing.T) {
	inWorld(t, "a", func(w *world, _ ...*server) {
		w.run(600, "old")
		w.crash(170, 5)
		w.want("a", health.Good) // a rollout looks like this
		w.crash(20, 5)
		w.want("a", health.Unsure, "no leader has lasted 1 minute", "look for a crash")

		w.restart()
		w.crash(5, 5)
		w.want("a", health.Unsure)

		w.run(59, "new")
		w.want("a", health.Unsure)
		w.run(2, "new")
		w.want("a", health.Good)
		w.crash(10, 5)
		w.want("a", health.Good)
	})
}

func TestSurvivalFollowsTheRule(t *testing.T) {
	const good, unsure = health.Good, health.Unsure

	for name, tc := range map[string]struct {
		change        func(*server)
		seconds, each int
		want          health.Tone
	}{
		"leaders of 50 seconds":        {func(*server) {}, 1000, 50, unsure},
		"leaders of 70 seconds":        {func(*server) {}, 1000, 70, good},
		"a new deployment":             {func(*server) {}, 150, 5, good},
		"the file's longer interval":   {func(s *server) { s.target.CheckInterval = 10 * time.Second }, 1000, 70, unsure},
		"the lock's longer interval":   {func(s *server) { s.target.Locks[0].CheckInterval = time.Minute }, 3000, 70, unsure},
		"a shorter interval":           {func(s *server) { s.target.CheckInterval = time.Second }, 60, 5, unsure},
		"the same, with slow scrapes":  {func(s *server) { s.target.CheckInterval = time.Second }, 1000, 50, unsure},
		"a named election":             {func(s *server) { ownLock(s, "background-leader/mail") }, 1000, 5, unsure},
		"a lock for each run":          {func(s *server) { ownLock(s, "nightly") }, 1000, 5, good},
		"the same, with a like name":   {func(s *server) { ownLock(s, "background-leader-2") }, 1000, 5, good},
		"an own name and interval":     {func(s *server) { timedLock(s, 5*time.Second) }, 1000, 5, unsure},
		"an own name alone":            {func(s *server) { timedLock(s, 0) }, 1000, 5, unsure},
		"the library with an own name": {func(s *server) { s.target.Locks[0].Name = "own" }, 1000, 5, unsure},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, "a", func(w *world, s ...*server) {
				tc.change(s[0])
				w.crash(tc.seconds, tc.each)
				w.run(3, "last")
				w.want("a", tc.want)
			})
		})
	}
}

func ownLock(s *server, name string) {
	s.target.Locks[0].Name = name
	s.target.Locks[0].CheckInterval = lockwatch.NoHeartbeat
	s.ownCode = true
}

func timedLock(s *server, interval time.Duration) {
	ownLock(s, "billing")
	s.target.Locks[0].CheckInterval = interval
}

func TestLeaderLastsOnlyUntilItFreezes(t *testing.T) {
	for works, want := range map[int]health.Tone{3: health.Unsure, 80: health.Good} {
		inWorld(t, "a", func(w *world, _ ...*server) {
			for i := range 10 {
				w.run(works, fmt.Sprint("api-", i%2))
				w.run(67, fmt.Sprint("api-", i%2, ":silent"))
				w.run(1, free)
			}
			w.run(3, "last")
			w.want("a", want)
		})
	}
}

// The alert goes on firing until that leader has lasted.
func TestFirstLeaderAfterALongOutageIsNotGreenAtOnce(t *testing.T) {
	for _, outage := range []string{free, down} {
		inWorld(t, "a", func(w *world, _ ...*server) {
			w.run(600, "api-1")
			w.run(170, outage)
			for range 70 {
				w.run(1, "api-2")
				w.want("a", health.Good)
			}

			w.run(300, outage)
			w.run(5, "api-3")
			w.want("a", health.Unsure, "If this is the first leader after an outage, wait")
		})
	}

	inWorld(t, "a", func(w *world, _ ...*server) {
		w.run(600, free) // no term records this time
		w.run(5, "api-1")
		w.want("a", health.Unsure)
	})

	inWorld(t, "a", func(w *world, _ ...*server) {
		w.run(600, "api-1")
		time.Sleep(time.Hour) // without an exporter
		w.restart()
		w.run(5, "api-2")
		w.want("a", health.Good)
	})
}
