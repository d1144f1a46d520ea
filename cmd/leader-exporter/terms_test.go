package main

import (
	"strings"
	"testing"
	"time"
)

func TestEmptyListOfTermsSuggestsTheLockOfAnElection(t *testing.T) {
	s := newStory(t, time.Hour, night)
	for lock, want := range map[string]string{
		"billing":                   `"background-leader/billing"`,
		"background-leader/billing": "",
		"background-leader":         "",
		"":                          "",
	} {
		code, _, problem := command(t, "terms", s.file, "--to=2h", "--lock="+lock)
		if _, got, _ := strings.Cut(problem, "pass --lock="); code != exitOK || strings.TrimSpace(got) != want {
			t.Errorf("--lock=%s: want the suggestion %q, got exit code %d: %s", lock, want, code, problem)
		}
	}
}
