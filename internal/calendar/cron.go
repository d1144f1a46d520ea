package calendar

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

var (
	// extensions matches L, W and # in the day or the weekday.
	extensions = regexp.MustCompile(`(?i)^\S+ \S+ (\S*[LW]\S* \S+ \S+|\S+ \S+ \S*[L#]\S*)$`)
	// numbers matches a value or a range, with or without a step.
	numbers = regexp.MustCompile(`^(\+?\w+)(?:-(\+?\w+))?(?:/(\+?\d+))?$`)
)

// parseCron reads a spec with the parser of Kubernetes. It first spells out the weekday 7 and ranges that wrap around,
// which that parser refuses.
func parseCron(spec string) (*cron.SpecSchedule, error) {
	if extensions.MatchString(spec) {
		return nil, errors.New("there is no L, W or #: for the last day of a month, write day 1 and process the month " +
			"before; otherwise write all days that can match, as FRI for FRI#2, and let the job check the date")
	}
	parsed, err := cron.ParseStandard(rewrite(spec, field.spellOut))
	if err != nil {
		return nil, fmt.Errorf("want minute, hour, day, month and weekday, or a name such as @daily: %w", err)
	}
	wall, ok := parsed.(*cron.SpecSchedule)
	if !ok || nextWall(wall, time.Now().UTC()).IsZero() {
		return nil, errors.New("it is never due, because no date matches it")
	}
	wall.Location = time.UTC
	return wall, nil
}

// nextWall is wall.Next for ten years instead of five, because eight can pass until the next 29 February.
func nextWall(wall *cron.SpecSchedule, after time.Time) time.Time {
	if next := wall.Next(after); !next.IsZero() {
		return next
	}
	return wall.Next(after.AddDate(5, 0, 0))
}

// Ambiguity says how an earlier release or a crontab reads the spec differently. It is empty if they agree.
func (c Calendar) Ambiguity(spec string) string {
	const star, sunday, allDays = 1 << 63, 1, 1<<32 - 2 // in the sets of cron.SpecSchedule
	fields := strings.Fields(spec)
	if c.wall == nil || len(fields) != len(cronFields()) {
		return ""
	}
	earlier, err := parseCron(rewrite(spec, func(f field, item string) string {
		if first, step, hasStep := strings.Cut(item, "/"); hasStep && f.max == lastWeekday && f.value(first) >= 0 {
			return first + "-7/" + step
		}
		return item
	}))
	switch {
	case err == nil && earlier.Dow&^c.wall.Dow&sunday != 0 && c.wall.Dom != allDays:
		return "a step of weekdays ends on Saturday, as in Kubernetes, but included Sunday in earlier releases: " +
			"list the weekdays"
	case (fields[2][0] == '*' || fields[4][0] == '*') && (c.wall.Dom|c.wall.Dow)&star == 0:
		return "either day or weekday suffices, as in Kubernetes, but a crontab requires both if one begins with *: " +
			"write a range in place of *, or set only one and let the job check the date"
	}
	return ""
}

// field is the range of one of the five fields, and the names of its values from min on.
type field struct {
	min, max int
	names    string
}

const lastWeekday = 7 // a second Sunday

func cronFields() []field {
	return []field{
		{0, 59, ""},
		{0, 23, ""},
		{1, 31, ""},
		{1, 12, "jan feb mar apr may jun jul aug sep oct nov dec"},
		{0, lastWeekday, "sun mon tue wed thu fri sat"},
	}
}

// rewrite replaces each item in the lists of a spec that has five fields.
func rewrite(spec string, replace func(f field, item string) string) string {
	texts := strings.Fields(spec)
	if len(texts) != len(cronFields()) {
		return spec
	}
	for i, f := range cronFields() {
		items := strings.Split(texts[i], ",")
		for k, item := range items {
			items[k] = replace(f, item)
		}
		texts[i] = strings.Join(items, ",")
	}
	return strings.Join(texts, " ")
}

// spellOut returns the list of an item's values if it wraps around or names the weekday 7. It returns any other item as
// it is, for the parser to read or refuse.
func (f field) spellOut(item string) string {
	parts := numbers.FindStringSubmatch(item)
	if parts == nil {
		return item
	}
	first, last, step := f.value(parts[1]), f.value(parts[1]), 1
	if parts[3] != "" {
		last, step = f.max, field{}.value(parts[3])
	}
	if parts[2] != "" {
		last = f.value(parts[2])
	}
	hasSeven := f.max == lastWeekday && (first == lastWeekday || parts[2] != "" && last == lastWeekday)
	if first < f.min || last < 0 || last > f.max || step < 1 || first <= last && !hasSeven {
		return item
	}
	size := f.max - f.min + 1
	if first > last {
		last += size
	}
	list := "," // the parser takes that for no value
	for n := first; n <= last; n += min(step, 2*size) {
		value := (n-f.min)%size + f.min
		if f.max == lastWeekday {
			value %= lastWeekday
		}
		list += strconv.Itoa(value) + ","
	}
	return list
}

// value returns the value of a number or a name, or a negative one.
func (f field) value(text string) int {
	if i := slices.Index(strings.Fields(f.names), strings.ToLower(text)); i >= 0 {
		return f.min + i
	}
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	return -1
}
