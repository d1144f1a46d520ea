package jobtable

import (
	"fmt"
	"strings"
)

// convertTimesSQL gives all times in both tables the type timestamptz, whichever they have. The server has written the
// first four in the zone of its sessions, and the library the others in UTC. It must fit on one line of the log. It
// restores the zone, because the transaction can be a migration that goes on to convert the service's own columns.
const convertTimesSQL = `DECLARE saved text := current_setting('TimeZone'); BEGIN ` +
	`ALTER TABLE IF EXISTS %[2]s ALTER began TYPE timestamptz, ALTER ended TYPE timestamptz, ` +
	`ALTER error_at TYPE timestamptz, ALTER commanded_at TYPE timestamptz; ` +
	`SET LOCAL TimeZone = UTC; ` +
	`ALTER TABLE IF EXISTS %[2]s ALTER due TYPE timestamptz, ALTER paused_until TYPE timestamptz; ` +
	`ALTER TABLE %[1]s ALTER next_due TYPE timestamptz, ALTER last_due TYPE timestamptz, ` +
	`ALTER last_success TYPE timestamptz; PERFORM set_config('TimeZone', saved, true); END`

// RepairForTimes says what to do if the times of the jobs have another type than timestamptz. It takes the quoted name
// of the table of due times.
func RepairForTimes(dueTimes string) string {
	return "all times of jobs need the type timestamptz: correct your migration, and run " +
		Atomic(fmt.Sprintf(convertTimesSQL, dueTimes, AttemptsBeside(dueTimes)))
}

// checkZones refuses a time without a zone. Nothing says in which zone it was written, and a guess can show a failing
// job as healthy.
func (t Tables) checkZones(records []record, columns ...string) error {
	for _, r := range records {
		for _, column := range columns {
			if !hasZone(r.text(column)) {
				return fmt.Errorf("the column %s has no time zone: %s", column, RepairForTimes(t.DueTimes))
			}
		}
	}
	return nil
}

// hasZone reports whether COPY has written a time in UTC, or a value that needs no zone.
func hasZone(text string) bool {
	return text == "" || strings.HasSuffix(text, "infinity") || strings.Contains(text, "+00")
}
