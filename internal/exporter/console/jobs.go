package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
)

// jobJSON is a job for scripts. It omits what is unknown.
type jobJSON struct {
	Name        string         `json:"name"`
	Election    string         `json:"key"`
	State       jobtable.State `json:"state"`
	Running     bool           `json:"running"`
	Spec        string         `json:"spec"`
	Zone        string         `json:"zone"`
	NextDue     time.Time      `json:"next_due,omitzero"`
	LastDue     time.Time      `json:"last_due,omitzero"`
	LastSuccess time.Time      `json:"last_success,omitzero"`
	Missed      int64          `json:"missed"`
	PausedUntil time.Time      `json:"paused_until,omitzero"`
	LastAttempt time.Time      `json:"last_attempt_at,omitzero"`
	Took        float64        `json:"last_attempt_seconds,omitzero"`
	Replica     string         `json:"replica,omitzero"`
	Failures    int            `json:"failures"`
	ErrorAt     time.Time      `json:"last_error_at,omitzero"`
	Error       string         `json:"error,omitzero"`
}

// PrintJobs prints scheduled jobs: as lines of JSON if format is json, otherwise as a table. electionName returns
// what the table shows for the key of an election.
func PrintJobs(w io.Writer, format string, jobs []jobtable.Job, electionName func(key string) string) error {
	if format == "json" {
		encoder := json.NewEncoder(Writer{w})
		for _, j := range jobs {
			if err := encoder.Encode(jobJSON{
				Name: j.Name, Election: j.Election, State: j.State, Running: j.IsRunning, Spec: j.Spec, Zone: j.Zone,
				NextDue: j.NextDue, LastDue: j.LastDue, LastSuccess: j.LastSuccess, Missed: j.Missed,
				PausedUntil: j.PausedUntil, LastAttempt: j.Began, Took: j.Took.Seconds(), Replica: j.Replica,
				Failures: j.Failures, ErrorAt: j.ErrorAt, Error: j.Error,
			}); err != nil {
				return err
			}
		}
		return nil
	}

	// The details would break the columns, so they join the rows afterwards.
	var rows strings.Builder
	table := tabwriter.NewWriter(&rows, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NAME\tELECTION\tSTATE\tLAST SUCCESS\tNEXT DUE\tREPLICA\tFAILURES\tMISSED")
	details := []string{""}
	for _, j := range jobs {
		details = append(details, printJob(table, j, electionName(j.Election)))
	}
	_ = table.Flush() // a Builder does not fail

	var text strings.Builder
	for row := range strings.Lines(rows.String()) {
		text.WriteString(row + details[0])
		details = details[1:]
	}

	_, err := io.WriteString(w, text.String())
	return err
}

// printJob prints a row of the table, and returns the lines that belong below it.
func printJob(table io.Writer, j jobtable.Job, election string) string {
	const longestName = 40 // one name must not widen all rows
	var details strings.Builder

	name := j.Name
	state := string(j.Shown())
	if letters := []rune(name); len(letters) > longestName {
		name = string(letters[:longestName-1]) + "…"
		Printf(&details, "  name: %s\n", j.Name)
	}
	if j.IsRunning && j.State != jobtable.Running {
		state += ", running"
	}

	switch {
	case j.State == jobtable.Paused:
		Printf(&details, "  paused until %s\n", Time(j.PausedUntil))
	case j.IsLate:
		Printf(&details, "  it is due, but no replica runs it: if \"leader-exporter check\" names a leader, read its log\n")
	}
	if j.MayHang { // A pause does not end the run.
		Printf(&details, "  %s\n", LongRun(j))
	}
	if j.Error != "" || !j.ErrorAt.IsZero() {
		printError(&details, j)
	}

	Printf(table, "%s\t%s\t%s\t%s\t%s\t%s\t%v\t%v\n",
		name, election, state, Time(j.LastSuccess), Time(j.NextDue), cmp.Or(j.Replica, "-"), j.Failures, j.Missed)
	return details.String()
}

func printError(w io.Writer, j jobtable.Job) {
	Printf(w, "  last error at %s: %s\n", Time(j.ErrorAt), j.Error)
}

// PrintOutstanding names the run for which a removed job was due at the database's time now, if any, and its error. It
// orders no run, because the job's new name or its old scheduler may have done the work.
func PrintOutstanding(w io.Writer, j jobtable.Job, now time.Time) {
	if j.NextDue.IsZero() || j.NextDue.After(now) {
		return
	}

	Printf(w, "It had no successful run for %s. Check whether another job or scheduler has done that work.\n",
		Time(j.NextDue))
	if !j.ErrorAt.Before(j.NextDue) {
		printError(w, j)
	}
}

// LongRun says what to do about a run that may hang.
func LongRun(j jobtable.Job) string {
	return fmt.Sprintf("has run since %s: if it hangs outside the database, restart the replica %s",
		Time(j.Began), j.Replica)
}

// Time formats a time in UTC, to the second. It returns a dash for the zero time.
func Time(at time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return at.UTC().Format(time.RFC3339)
}
