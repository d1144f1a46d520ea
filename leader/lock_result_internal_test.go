package leader

import (
	"testing"
	"time"
)

func TestParseLockResultReadsEachForm(t *testing.T) {
	const clockText = "@1700000000.250000 1600000000.000001"
	clock := serverClock{now: time.Unix(1700000000, 250e6), server: "1600000000.000001"}
	granted := grant{pid: 42, fence: 1700000000250001, started: 1600000000000001, database: -7}

	for text, want := range map[string]lockResult{
		"other server":        {outcome: outcomeOtherServer},
		"refused":             {outcome: outcomeRefused},
		"refused" + clockText: {outcome: outcomeRefused, clock: clock},

		"granted 42 1700000000250001 1600000000000001 -7":              {outcome: outcomeGranted, grant: granted},
		"granted 42 1700000000250001 1600000000000001 -7 " + clockText: {outcomeGranted, granted, clock},
	} {
		if got, err := parseLockResult(text); err != nil || got != want {
			t.Errorf("parseLockResult(%q) = %+v, %v; want %+v", text, got, err, want)
		}
	}
}

func TestParseLockResultRejectsAnIncompleteGrant(t *testing.T) {
	if got, err := parseLockResult("granted 42"); err == nil {
		t.Errorf("got %+v, want an error", got)
	}
}
