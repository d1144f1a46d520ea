package schedule

import (
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
)

// A migration tool may have given the times another type, such as timestamp, date or timestamptz(0). A job does not ask
// for the type. It sends all times in UTC, and commits a due time only if the table returns it unchanged.

// toColumn returns a time as an argument of a statement, with NULL for zero. For a column without a zone, pgx sends the
// local time and reads it back as UTC.
func toColumn(t time.Time) pgtype.Timestamptz {
	return pgtype.Timestamptz{Time: t.UTC(), Valid: !t.IsZero()}
}

// checkStored fails unless the time that was written is stored. An earlier due time could be due again at once, and a
// later one would delay the job. dueTimes is the name of that table.
func checkStored(dueTimes string, written, stored time.Time) error {
	if stored.Equal(written) {
		return nil
	}

	return fmt.Errorf("the table turns the time %s into %s: %s", written.UTC().Format(time.RFC3339Nano),
		stored.UTC().Format(time.RFC3339Nano), jobtable.RepairForTimes(dueTimes))
}

// isRounded reports whether a column of any precision may have turned the written time into the stored one.
func isRounded(written, stored time.Time) bool { return stored.Sub(written).Abs() < time.Second }

// hasTypeChanged reports whether a prepared statement has failed because a column of its result has a new type.
func hasTypeChanged(err error) bool {
	server, ok := errors.AsType[*pgconn.PgError](err)
	return ok && server.Code == codeNotSupported && server.Routine == "RevalidateCachedQuery"
}
