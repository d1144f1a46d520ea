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
// Until this replica has seen the row, the job is new and counts from its creation. After that, the row has vanished,
// and any due time until now may have run.
func (j *Job) countFrom(now time.Time) time.Time {
	if j.sawRow.Load() {
		return now
	}
	return now.Add(-time.Since(j.created)) // only the age, because the replica's clock may differ
}

// watchForRow looks for the row while the replica is a standby, until the replica has seen it or ctx ends. Afterwards,
// nothing in the database would tell a row that has vanished from one that never existed.
func (j *Job) watchForRow(ctx context.Context) {
	for pause := time.Second; ctx.Err() == nil && !j.sawRow.Load(); pause = max(j.backoff(pause), time.Second) {
		if !j.config.Leader.IsLeader() && j.hasRow(ctx) {
			j.sawRow.Store(true)
			return
		}
		sleep(ctx, pause)
	}
}

// hasRow reports whether it could read the job's row. It leaves errors for the leader to report. With a Leader that
// does not tell its key, such as a fake one, the row of any election counts.
func (j *Job) hasRow(ctx context.Context) (found bool) {
	_ = j.try(ctx, nil, 10*time.Second, unguarded(func(ctx context.Context, conn *pgxpool.Conn) error {
		var table string
		if err := conn.QueryRow(ctx, findSQL, j.wantedTable()).Scan(nil, &table); err != nil || table == "" {
			return err
		}
		if elector, ok := j.config.Leader.(interface{ Key() lockkey.Key }); ok {
			return conn.QueryRow(ctx, fmt.Sprintf(hasRowSQL, table), elector.Key().String(), j.config.Name).Scan(&found)
		}
		return conn.QueryRow(ctx, fmt.Sprintf(hasNameSQL, table), j.config.Name).Scan(&found)
	}))
	return found
}
