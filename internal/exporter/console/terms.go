package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// ReadTerms returns one page of terms.
type ReadTerms func(history.Query) (status.TermsResponse, error)

// PrintTerms prints the terms that match the query: as lines of JSON if format is json, otherwise as a table. It reads
// one page after the other. Without a Limit, it prints all terms.
func PrintTerms(w io.Writer, format string, q history.Query, read ReadTerms) error {
	encoder := json.NewEncoder(Writer{w})
	table := &longTable{}
	if format != "json" {
		table.add("START\tEND\tLASTED\tTARGET\tDATNAME\tLOCK\tPID\tAPPLICATION\tUSER\tCLIENT\n")
	}
	left := cmp.Or(q.Limit, math.MaxInt)
	for more := true; more; more = q.Cursor != "" && left > 0 {
		q.Limit = min(left, status.MaxTerms)
		page, err := read(q)
		if err != nil {
			return err
		}
		for _, term := range page.Terms {
			term.Foreign = false // so that the file of a release prints the same lines as with that release
			if format != "json" {
				printTerm(table, term)
			} else if err := encoder.Encode(term); err != nil {
				return fmt.Errorf("write output: %w", err)
			}
		}
		left -= len(page.Terms)
		q.Cursor = page.Next
	}
	if err := table.print(w); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// printTerm adds a row to the table.
func printTerm(table *longTable, t status.Term) {
	const layout = "2006-01-02T15:04:05.000Z"
	end, lasted := "unknown", t.LastSeen.Sub(t.Start)
	switch {
	case t.Ongoing:
		end = "ongoing"
	case t.End != nil:
		end, lasted = t.End.UTC().Format(layout), t.End.Sub(t.Start)
	}
	table.add("%s\t%s\t%v\t%s\t%s\t%s\t%v\t%s\t%s\t%s\n",
		t.Start.UTC().Format(layout), end, lasted.Round(time.Millisecond), t.Target, t.Datname, t.Lock, pid(t.PID),
		orDash(t.ApplicationName), orDash(t.Usename), orDash(t.ClientAddr))
}
