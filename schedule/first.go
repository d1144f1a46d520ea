package schedule

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/lockkey"
)

const (
	hasRowSQL  = `SELECT EXISTS (SELECT FROM %s WHERE ` + isJob + `)`
	hasNameSQL = `SELECT EXISTS (SELECT FROM %s WHERE name OPERATOR(pg_catalog.=) $1)`
)

// countFrom returns the time after which a job without a row is first due. now is the database's time.
//
// Until this replica has seen the row in any table, the job is new and counts from its creation. After that, the row
// has vanished, and any due time until now may have run.
func (j *Job) countFrom(now time.Time) time.Time {
	if j.sawRow.Load() || j.sawOtherRow {
		return now
	}

	// Only the job's age counts, because the replica's clock may differ from the database's.
	return now.Add(-time.Since(j.created))
}

// watchForRow looks for the row while the replica is a standby, until the replica has seen it or ctx ends. Afterwards,
// nothing in the database would tell a row that has vanished from one that never existed.
func (j *Job) watchForRow(ctx context.Context) {
	pause := time.Second
	for ctx.Err() == nil && !j.sawRow.Load() {
		if !j.config.Leader.IsLeader() && j.hasRow(ctx) {
			j.sawRow.Store(true)
			return
		}

		sleep(ctx, pause)
		pause = max(j.backoffAfter(pause), time.Second)
	}
}

// hasRow reports whether it could read the job's row. It leaves errors for the leader to report.
func (j *Job) hasRow(ctx context.Context) bool {
	const limit = 10 * time.Second

	var found bool
	_, _ = j.try(ctx, j.bypass(), limit, unguarded(func(ctx context.Context, conn *pgxpool.Conn) (err error) {
		found, err = j.lookUpRow(ctx, conn)
		return err
	}))
	return found
}

// lookUpRow leaves Job.table alone, because that belongs to the goroutine of Run.
func (j *Job) lookUpRow(ctx context.Context, conn *pgxpool.Conn) (found bool, err error) {
	var table string
	err = conn.QueryRow(ctx, findSQL, j.wantedTable()).Scan(nil, &table)
	if err != nil || table == "" {
		return false, err
	}

	// With a Leader that does not tell its key, such as a fake one, the row of any election counts.
	elector, hasKey := j.config.Leader.(interface{ Key() lockkey.Key })
	if hasKey {
		err = conn.QueryRow(ctx, fmt.Sprintf(hasRowSQL, table), elector.Key().String(), j.config.Name).Scan(&found)
	} else {
		err = conn.QueryRow(ctx, fmt.Sprintf(hasNameSQL, table), j.config.Name).Scan(&found)
	}
	return found, err
}
