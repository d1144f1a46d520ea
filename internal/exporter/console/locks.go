package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// PrintLocks prints the state of locks: as JSON objects if format is json, otherwise as a table.
func PrintLocks(w io.Writer, format string, locks []status.Lock) error {
	if format == "json" {
		encoder := json.NewEncoder(Writer{w})
		encoder.SetIndent("", "  ")
		for _, lock := range locks {
			if err := encoder.Encode(lock); err != nil {
				return err
			}
		}
		return nil
	}

	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "TARGET\tDATNAME\tLOCK\tKEY\tVERDICT\t", holderColumns)
	for _, lock := range locks {
		printLock(table, lock)
	}

	return table.Flush()
}

// printLock prints a row of the table.
func printLock(table io.Writer, lock status.Lock) {
	var holder status.Holder
	if lock.Holder != nil {
		holder = *lock.Holder
	}
	Printf(table, "%s\t%s\t%s\t%s\t%s\t", lock.Target, cmp.Or(lock.Datname, "-"), lock.Lock, lock.Key, lock.Word())
	printHolder(table, holder, lock.Waiters)
}

// holderColumns is the end of the header of a table of locks.
const holderColumns = "PID\tAPPLICATION\tUSER\tCLIENT\tBACKEND START\tHEARTBEAT AGE\tWAITERS\n"

// printHolder ends a row with the cells of holderColumns.
func printHolder(table io.Writer, holder status.Holder, waiters *int) {
	start := "-"
	age := "-"
	if holder.BackendStart != nil {
		start = holder.BackendStart.Format(time.RFC3339)
	}
	if holder.HeartbeatAgeSeconds != nil {
		age = time.Duration(*holder.HeartbeatAgeSeconds * float64(time.Second)).Round(time.Millisecond).String()
	}

	Printf(table, "%s\t%s\t%s\t%s\t%s\t%s\t%s\n", pid(holder.PID),
		orDash(holder.ApplicationName), orDash(holder.Usename), orDash(holder.ClientAddr), start, age, orDash(waiters))
}

// pid formats a process ID. A prepared transaction has none.
func pid(id uint32) string {
	if id == 0 {
		return "-"
	}
	return fmt.Sprint(id)
}

// orDash formats a table cell. It returns a dash if the value is unknown or empty.
func orDash[T any](value *T) string {
	if value == nil {
		return "-"
	}
	return cmp.Or(fmt.Sprint(*value), "-")
}
