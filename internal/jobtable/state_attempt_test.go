package jobtable_test

import (
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
)

func TestAttemptIsForADueTimeThatItsTableHasRounded(t *testing.T) {
	at := func(seconds string) time.Time {
		parsed, _ := time.Parse(time.RFC3339Nano, "2020-01-01T03:00:"+seconds+"Z")
		return parsed
	}

	for _, tc := range []struct {
		attempt, next, last string
		want                bool
	}{
		{"05.123456", "05.123456", "00", true},
		{"05.123", "05.123456", "00", true},
		{"06", "05.5", "00", true},
		{"05", "05", "05", true},
		{"05", "05.02", "05", false},
		{"05.02", "05.04", "00", false},
		{"05", "06", "00", false},
	} {
		if jobtable.IsAttemptFor(at(tc.attempt), at(tc.next), at(tc.last)) != tc.want {
			t.Errorf("%+v", tc)
		}
	}
}
