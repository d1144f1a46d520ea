package alerts_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Times in a story are whole minutes.
const hour, day = 60, 24 * 60

// span is the time from its first minute until before its second.
type span [2]int

func (s span) has(minute int) bool { return s[0] <= minute && minute < s[1] }

// process is a replica with one loop.
type process struct {
	lives, leads span
	removed      bool // its code does not have the loop
}

// leaders returns processes that lead one after another, between these times.
func leaders(times ...int) (all []process) {
	for i := range times[1:] {
		s := span{times[i], times[i+1]}
		all = append(all, process{lives: s, leads: s})
	}
	return all
}

// loopStory says what happens to a loop, and which alert follows. It ends with its last process.
type loopStory struct {
	name      string
	processes []process
	every     int
	firstDue  int // of a scheduled job; 0 means that the loop is a Ticker
	takes     int
	timeout   int
	fails     span // passes that end in this time
	rowFails  span // the job cannot read its row
	unstarted bool // nobody calls Run
	planned   span
	blind     span // Prometheus is down

	alert string // the only one that fires, without BackgroundLoop
	fires span   // it begins in the ten minutes before this span, lasts, and ends in the ten minutes after it
}

func (s loopStory) end() int { return s.processes[len(s.processes)-1].lives[1] }

// series returns what Prometheus scrapes, as input for promtool.
func (s loopStory) series() string {
	all := map[string][]string{}
	set := func(series string, minute, value int) {
		if all[series] == nil {
			all[series] = slices.Repeat([]string{"stale _"}, s.end())
		}
		if !s.blind.has(minute) {
			all[series][minute] = fmt.Sprint(value, value)
		}
	}
	for minute := s.planned[0]; minute < s.planned[1]; minute++ {
		set(`background_leader_planned_downtime{deployment="prod"}`, minute, 1)
	}
	row := s.firstDue
	for i, p := range s.processes {
		row = s.play(p, row, func(name, labels string, minute, value int) {
			set(fmt.Sprintf(`plexsphere_background_%s{deployment="prod",instance="%d"%s}`, name, i, labels), minute, value)
		})
	}
	var out strings.Builder
	for _, series := range slices.Sorted(maps.Keys(all)) {
		fmt.Fprintf(&out, "      - {series: '%s', values: '%s'}\n", series, strings.Join(all[series], " "))
	}
	return out.String()
}

// loopState is what a process knows about its loop.
type loopState struct{ due, next, ends, running, began, ok, failed, inARow, success int }

// step lets one minute pass.
func (s loopStory) step(l *loopState, minute int, leads bool) {
	if s.rowFails.has(minute) {
		l.failed, l.inARow = l.failed+1, l.inARow+1
		return
	}
	if s.firstDue > 0 && l.due > minute {
		l.inARow = 0
	}
	if l.running == 0 && minute >= l.next && !s.unstarted {
		l.next += s.every * (1 + (minute-l.next)/s.every)
		if leads {
			l.running, l.began, l.ends = 1, minute, minute+s.takes
		} else {
			l.due, l.inARow = l.next, 0
		}
	}
	if l.running == 0 || minute < l.ends {
		return
	}
	l.running = 0
	if !s.fails.has(minute) {
		l.ok, l.success, l.due, l.inARow = l.ok+1, minute, max(l.next, minute), 0
		return
	}
	l.failed, l.inARow = l.failed+1, l.inARow+1
	if s.firstDue > 0 {
		l.next = minute + 1
	}
}

// play exports the metrics of a process. It takes and returns the due time in a job's row.
func (s loopStory) play(p process, row int, export func(name, labels string, minute, value int)) int {
	const seconds = int(time.Minute / time.Second)
	job := s.firstDue > 0
	if !job {
		row = p.lives[0] + s.every
	}
	l := loopState{due: row, next: row}
	hasRow := !job
	for minute := p.lives[0]; minute < p.lives[1]; minute++ {
		leads := p.leads.has(minute)
		s.step(&l, minute, leads)
		hasRow = hasRow || leads && !s.unstarted && !s.rowFails.has(minute)
		due := l.due
		if !hasRow {
			due = p.lives[0]
		}
		export("leader", "", minute, map[bool]int{true: 1}[leads])
		metric := func(present bool, name, labels string, value int) {
			if present && !p.removed {
				export("loop_"+name, `,loop="sweep"`+labels, minute, value)
			}
		}
		metric(true, "running", "", l.running)
		metric(true, "ticks_total", `,result="ok"`, l.ok)
		metric(true, "ticks_total", `,result="error"`, l.failed)
		metric(l.ok > 0, "last_success_timestamp_seconds", "", l.success*seconds)
		metric(!job || leads, "due_timestamp_seconds", "", due*seconds)
		metric(!job, "interval_seconds", "", s.every*seconds)
		metric(s.timeout > 0, "timeout_seconds", "", s.timeout*seconds)
		metric(job, "missed_total", "", 0)
		metric(true, "consecutive_failures", "", l.inARow)
		metric(l.began > 0, "pass_start_timestamp_seconds", "", l.began*seconds)
	}
	return l.due
}
