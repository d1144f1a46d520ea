package console_test

import (
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

func TestLaggingClockIsNoUnknownTime(t *testing.T) {
	seen := time.Now().Add(-5 * time.Minute)
	start := seen.Add(-999 * time.Second)
	read := status.ReadTerms(func(history.Query) (status.TermsResponse, error) {
		return status.TermsResponse{Terms: []status.Term{
			{PID: 1, StartedAfter: &start, Start: start, LastSeen: seen, Ongoing: true, Gaps: &[]history.Gap{}},
		}}, nil
	})

	for isSeen, want := range map[bool]string{true: "unknown for 0s", false: "unknown for 5m"} {
		for _, gaps := range []bool{false, true} {
			var table strings.Builder
			source := console.History{Each: read.Each, IsSeen: func(status.LockName) bool { return isSeen }}
			printed, err := console.PrintTerms(&table, "table", history.Query{Gaps: gaps}, source)

			isOngoing := strings.Contains(strings.Join(strings.Fields(table.String()), " "), "ongoing 16m39s")
			if err != nil || isOngoing != isSeen || !strings.Contains(printed.Totals, want) {
				t.Errorf("seen: %v, gaps: %v: %v\n%s%s", isSeen, gaps, err, &table, printed.Totals)
			}
		}
	}
}

func TestTotalLeavesOutTheFutureAfterAStepOfTheClock(t *testing.T) {
	_, printed := printTerms(t, history.Query{}, fromFile(t, time.Now().Add(-100*time.Second),
		`"start":@3600,"last_seen":@3610,"end":@3610,"gaps":[]`,
		`"start":@50,"last_seen":@79,"end":@80,"gaps":[{"start":@80,"end":@100,"cause":"free"}]`))

	if !strings.Contains(printed.Totals, "no leader for 20s, unknown for 0s") {
		t.Error(printed.Totals)
	}
}
