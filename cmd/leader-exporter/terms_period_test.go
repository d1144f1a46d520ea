package main

import (
	"strings"
	"testing"
	"time"
)

// briefTerm returns the flag for a history with one term, which lasts for a part of a second.
func briefTerm(t *testing.T) string {
	t.Helper()
	return "--history.path=" + string(newTestFile(t, `{"target":"t","datname":"db","lock":"l","pid":1,`+
		`"start":"2020-12-02T15:04:05.4009Z","last_seen":"2020-12-02T15:04:05.6Z","end":"2020-12-02T15:04:05.8Z"}`+"\n"))
}

func TestTermsFindsATermByAPastedTime(t *testing.T) {
	file := briefTerm(t)
	for text, want := range map[string]int{
		"2020-12-02 15:04:05 UTC":           1,
		"2020-12-02 15:04:04 UTC":           0,
		"2020-12-02 15:04:06 UTC":           0,
		"2020-12-02 15:04 UTC":              1,
		"2020-12-02T15:04Z":                 1,
		"2020-12-02 15:03 UTC":              0,
		" 2020-12-02 16:04:05.512345+01\n":  1,
		"2020-12-02 20:34:05+05:30":         1,
		"2020-12-02 16:04:05 +01:00":        1,
		"2020-12-02T10:04:05-0500":          1,
		"2020-12-02 15:04:05.5 +0000 UTC":   1,
		"2020-12-02 23:04:05.5 +0800 CST":   1,
		"2020-12-02 15:04:05.000 +0000 UTC": 0, // a fraction stands for a millisecond
		"2020-12-02T15:04:05Z":              0, // whole seconds in RFC 3339 are exact
		"2020-12-02T15:04:05.400Z":          1, // as terms prints it
		"2020-12-02T16:04:05.5+01:00":       1,
	} {
		code, out, problem := command(t, "terms", file, "--output=json", "--from="+text, "--to="+text)
		if code != exitOK || strings.Count(out, "\n") != want {
			t.Errorf("%q: want %d terms, got exit code %d: %s%s", text, want, code, out, problem)
		}
	}

	if _, out, _ := command(t, "terms", file, "--output=json", "--to=2020-12-02 15:04:05 UTC"); out != "" {
		t.Errorf("the period up to the start of a term has that term: %s", out)
	}
}

func TestTermsCountsBothLimitsFromTheSameNow(t *testing.T) {
	s := newStory(t, time.Hour, `
"pid":1,"start":@0,"last_seen":@1}`)
	const term = "@0 unknown 1s 1"
	for text, want := range map[string]string{"now": term, "now-30m": term, "30m": term, "now-2h": "no term found"} {
		s.requireRows(t, want, s.file, "--to="+text, "--from="+text)
	}
}

func TestTermsSaysWhyItRefusesATime(t *testing.T) {
	file := briefTerm(t)
	for text, want := range map[string]string{
		"2020-12-02 15:04:05":      "has no zone",
		"2020-12-02T15:04:05.123":  "has no zone",
		"2020-12-02 15:04:05 CST":  "replace CST with its offset",
		"2020-12-02 15:04:05 CEST": "replace CEST with its offset",
		"2020-13-02 15:04:05 UTC":  "want a time",
		"now-":                     "want a time",
		"now+1h":                   "want a time",
		"now-1M":                   "want a time",
		"now-1d/d":                 "want a time",
	} {
		code, _, problem := command(t, "terms", file, "--from="+text)
		if code != exitFailed || !strings.Contains(problem, want) {
			t.Errorf("%q: want %q, got exit code %d: %s", text, want, code, problem)
		}
	}
}
