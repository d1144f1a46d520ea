package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// period has the values of --from and --to.
type period struct {
	from, to moment
}

// limits returns the start and the end of the period. Zero means no limit.
func (p period) limits(now time.Time) (from, to time.Time) {
	from = p.from.time(now)
	to = p.to.time(now)

	// The status page and the table cut their times off, so a term begins a little after the start that they show.
	if from.Equal(to) {
		to = to.Add(p.to.precision)
	}
	return from, to
}

// moment is a time on the command line.
type moment struct {
	at        time.Time
	precision time.Duration // by how much the real time can be later; zero if at is exact

	isRelative bool // ago applies instead of at
	ago        time.Duration
}

func (m *moment) time(now time.Time) time.Time {
	if m.isRelative {
		return now.Add(-m.ago)
	}
	return m.at
}

func (m *moment) set(text string) (err error) {
	*m, err = parseMoment(strings.TrimSpace(text))
	if strings.ContainsAny(text, ".,") { // it has a fraction of a second
		m.precision = time.Millisecond
	}
	return err
}

func parseMoment(text string) (moment, error) {
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return moment{at: at}, nil
	}
	if text == "now" {
		return moment{isRelative: true}, nil
	}
	if ago, err := model.ParseDuration(strings.TrimPrefix(text, "now-")); err == nil {
		return moment{isRelative: true, ago: time.Duration(ago)}, nil
	}

	for _, zone := range []string{
		" UTC",                   // the status page
		"Z07", "Z07:00", "Z0700", // psql, journalctl
		" Z07", " Z07:00", " Z0700", // an offset in place of an abbreviation
		" -0700 MST", // Alertmanager's notifications
	} {
		if m, ok := parseWithZone(text, zone); ok {
			return m, nil
		}
	}

	if _, ok := parseWithZone(text, ""); ok {
		return moment{}, errors.New("the time has no zone: add UTC or an offset, such as +01:00")
	}
	if m, ok := parseWithZone(text, " MST"); ok {
		zone, _ := m.at.Zone()
		return moment{}, fmt.Errorf("a zone's abbreviation can be ambiguous: replace %s with its offset, such as +01:00",
			zone)
	}
	return moment{}, errors.New("want a time with a zone, such as 2026-12-02T15:04:05Z, or a duration before now, " +
		"such as 24h or now-24h")
}

// parseWithZone parses a date and a time of day, followed by a zone with that layout.
func parseWithZone(text, zone string) (moment, bool) {
	for layout, precision := range map[string]time.Duration{
		"2006-01-02 15:04:05": time.Second,
		"2006-01-02T15:04:05": time.Second,
		"2006-01-02 15:04":    time.Minute,
		"2006-01-02T15:04":    time.Minute,
	} {
		at, err := time.ParseInLocation(layout+zone, text, time.UTC)
		if err == nil {
			return moment{at: at, precision: precision}, true
		}
	}

	return moment{}, false
}
