//go:build long

package leader_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/leader"
)

// column is a column of the table "How long a takeover takes" in docs/leader.md.
type column int

const (
	oldStops column = iota
	nextLeads
	workSucceeds
	overlap
	columns // their number
)

// String returns the heading of the column.
func (c column) String() string {
	return [columns]string{
		"the old leader stops after", "another replica leads after", "guarded work succeeds after", "overlap",
	}[c]
}

// promise is a row of that table.
type promise struct {
	fault  string
	limits [columns]limit
}

// limit is a cell of that table, in intervals. "5 s; 0 s with X" has the condition "with X", under which 0 applies.
type limit struct {
	usual       int
	condition   string
	conditional int
}

// under returns the limit that applies under the condition, which can be empty.
func (l limit) under(condition string) int {
	if condition != "" && condition == l.condition {
		return l.conditional
	}
	return l.usual
}

// readPromises reads the table from the page, so that the page cannot promise more than the tests check.
func readPromises(t *testing.T) []promise {
	t.Helper()
	heading := "| what happens |"
	for c := range columns {
		heading += " " + c.String() + " |"
	}
	_, page := manual.Page(t, heading+"\n")
	_, table, _ := strings.Cut(page, heading+"\n")
	table, _, _ = strings.Cut(table, "\n\n")
	var promises []promise
	for _, line := range strings.Split(table, "\n")[1:] {
		cells := strings.Split(strings.Trim(line, "| "), " | ")
		if len(cells) != 1+int(columns) {
			t.Fatalf("docs/leader.md: want %d cells in %s", 1+columns, line)
		}
		p := promise{fault: cells[0]}
		for c := range columns {
			p.limits[c] = parseLimit(t, cells[1+c])
		}
		promises = append(promises, p)
	}
	return promises
}

// parseLimit reads a cell. What the old leader has already begun does not count toward a limit.
func parseLimit(t *testing.T, cell string) (l limit) {
	t.Helper()
	if slices.Contains([]string{"the running job", "its running statement", "on resuming, before it starts new work"},
		cell) {
		return limit{}
	}
	match := regexp.MustCompile(`^(\d+ s)(?:, plus the running job|; (\d+ s) (.+))?$`).FindStringSubmatch(cell)
	if match == nil {
		t.Fatalf("docs/leader.md: the test cannot read the limit %q", cell)
	}
	l.usual, l.condition = inDefaultIntervals(t, match[1]), match[3]
	if l.condition != "" {
		l.conditional = inDefaultIntervals(t, match[2])
	}
	return l
}

// inDefaultIntervals converts a time of the table, which is for the default check interval.
func inDefaultIntervals(t *testing.T, text string) int {
	t.Helper()
	limit, err := time.ParseDuration(strings.ReplaceAll(text, " ", ""))
	if err != nil || limit%leader.DefaultCheckInterval != 0 {
		t.Fatalf("docs/leader.md: %s is no multiple of the default check interval; %v", text, err)
	}
	return int(limit / leader.DefaultCheckInterval)
}
