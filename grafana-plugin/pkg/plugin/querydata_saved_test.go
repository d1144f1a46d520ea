package plugin_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
)

// savedTerm returns a line of a history file: a term of one second, after which the lock is free for a while.
func savedTerm(datname, lock string, start time.Time, free time.Duration) string {
	after := func(d time.Duration) string { return start.Add(d).UTC().Format(time.RFC3339) }
	return fmt.Sprintf(`{"target":"default","datname":%q,"lock":%q,"pid":7,"application_name":"api-1","start":%q,`+
		`"last_seen":%[4]q,"end":%[4]q,"gaps":[{"start":%[4]q,"end":%[5]q,"cause":"free"}]}`+"\n",
		datname, lock, after(0), after(time.Second), after(time.Second+free))
}

// startWithHistory starts an exporter whose history file has these lines.
func startWithHistory(t *testing.T, source, lines string) *process {
	t.Helper()
	path := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(path, []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	return startExporter(t, source, "127.0.0.1:0", "--history.path="+path)
}

func TestGapThatBeganBeforeTheRangeIsShown(t *testing.T) {
	database := newDatabase(t)
	start := time.Now().Add(-2 * time.Hour).Truncate(time.Second)
	outage := savedTerm(database, "background-leader", start, 110*time.Minute)
	var others strings.Builder
	for i := range 100 {
		others.WriteString(savedTerm(database, fmt.Sprint("a", i), time.Now().Add(-time.Minute), time.Second))
	}

	for name, c := range map[string]struct {
		lines, want string
		isDown      bool
	}{
		"target up":     {lines: outage, want: "no leader"},
		"target down":   {lines: outage, want: "no leader", isDown: true},
		"lock 101":      {lines: outage + others.String(), want: "no leader"},
		"gap has ended": {lines: savedTerm(database, "background-leader", start, time.Minute), want: "unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			source := dsn(database)
			if c.isDown {
				source = dsnOf("stopped", database)
			}
			p := startWithHistory(t, source, c.lines)
			d := instance(t, backend.DataSourceInstanceSettings{URL: p.url})

			eventually(t, func() (bool, any) {
				frames := ask(t, d, "timeline", `{}`, recent()).Frames
				line := frames[len(frames)-1]
				if line.Rows() == 0 || !strings.HasSuffix(line.Name, "background-leader") {
					return false, "the lock has no timeline"
				}

				first := cell(t, line, "leader", 0)
				notices := fmt.Sprint(frames[0].Meta.Notices)
				return first == c.want && strings.Contains(notices, "is down") == c.isDown, []any{first, notices}
			})

			eventually(t, func() (bool, any) {
				marks := ask(t, d, "annotations", `{}`, recent()).Frames[0]
				var starts []time.Time
				for row := range marks.Rows() {
					starts = append(starts, cell(t, marks, "time", row).(time.Time))
				}
				return slices.ContainsFunc(starts, start.Add(time.Second).Equal) == (c.want == "no leader"), starts
			})
		})
	}
}

func TestSmallLimitFindsTermsOfSeveralLocks(t *testing.T) {
	start := time.Now().Add(-50 * time.Minute)
	lines := savedTerm("db", "one", start, 0) + savedTerm("db", "two", start, 0)
	for i := range 500 {
		lines += savedTerm("db", "each-run", start.Add(time.Duration(i+1)*5*time.Second), 0)
	}
	d := instance(t, backend.DataSourceInstanceSettings{URL: startWithHistory(t, dsn(newDatabase(t)), lines).url})

	for _, c := range []struct{ limit, rows, notices int }{{1000, 2, 0}, {10, 2, 0}, {1, 1, 1}} {
		query := fmt.Sprintf(`{"locks": ["one", "two"], "limit": %d}`, c.limit)
		eventually(t, func() (bool, any) {
			frame := ask(t, d, "terms", query, recent()).Frames[0]
			return frame.Rows() == c.rows && len(frame.Meta.Notices) == c.notices, []any{c, frame.Rows(), frame.Meta.Notices}
		})
	}
}
