package leader

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// R9: A leader that was paused can also hear that the server has ended its idle session. No proxy is to blame then.
func TestIdleTimeoutPointsAtAProxyOnlyAfterARecentCheck(t *testing.T) {
	const interval = time.Hour
	for name, test := range map[string]struct {
		lastGoodCheck time.Time
		want          bool
	}{
		"the last check was answered": {time.Now().Add(-interval), true},
		"paused after a check":        {time.Now().Add(-4 * interval), false},
		"paused before any check":     {time.Time{}, false},
	} {
		r := &runner{elector: &Elector{interval: interval}, held: &session{lastGoodCheck: test.lastGoodCheck}}
		got := r.checksWereAnsweredElsewhere(&pgconn.PgError{Code: codeIdleSessionTimeout})
		if got != test.want {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}
	}
}
