package schedule

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
)

const (
	listSQL = `SELECT pg_catalog.clock_timestamp(), due.name, next_due, commanded_at FROM %s AS due LEFT JOIN %s AS other
		ON other.election OPERATOR(pg_catalog.=) due.election AND other.name OPERATOR(pg_catalog.=) due.name
		WHERE due.election OPERATOR(pg_catalog.=) $1`

	// noAttemptsSQL takes the place of the table of attempts in listSQL while that is not usable.
	noAttemptsSQL = `(SELECT ''::pg_catalog.text AS election, ''::pg_catalog.text AS name,
		NULL::pg_catalog.timestamptz AS commanded_at)`
)

// rowCache is what the jobs of one term, one pool and one table share. One statement watches all their rows, which
// costs less than one for each job and notices a command sooner.
type rowCache struct {
	attempts attemptTable

	viewing lock // guards latest
	latest  view
}

// view is one try to read the rows of all jobs.
type view struct {
	began  time.Time
	isRead bool                // The try has succeeded.
	rows   map[string]sighting // by the name of the job
}

// isNewerThan reports whether the view can tell what has happened to a row since it was seen.
func (v view) isNewerThan(seen sighting) bool { return v.isRead && v.began.After(seen.localTime) }

// sharedCache returns the cache for the table that the job has found.
func (j *Job) sharedCache(term context.Context) *rowCache {
	type key struct {
		pool  *pgxpool.Pool
		table string
	}

	fresh := &rowCache{
		attempts: attemptTable{name: jobtable.AttemptsBeside(j.table.name), searching: newLock()},
		viewing:  newLock(),
	}
	return shared(term, key{j.config.Pool, j.table.name}, fresh)
}

// viewEvery is how often the cache reads the rows.
func viewEvery(term context.Context) time.Duration {
	return min(max(interval(term), 100*time.Millisecond), leader.DefaultCheckInterval)
}

// currentView returns a view that is younger than [viewEvery]. The first job that needs one reads it for all.
func (c *rowCache) currentView(term context.Context, j *Job) view {
	if err := c.viewing.acquire(term); err != nil {
		return view{began: time.Now()}
	}
	defer c.viewing.release()

	if time.Since(c.latest.began) < viewEvery(term) {
		return c.latest
	}

	// A try that gets no connection counts too. No error is reported, because each job meets it when it reads its row.
	c.latest = view{began: time.Now()}
	_, _ = j.try(term, j.bypass(), j.firstLimit(term), unguarded(func(ctx context.Context, conn *pgxpool.Conn) error {
		c.latest = c.readView(ctx, conn, j.table.name)
		return nil
	}))
	return c.latest
}

// readView reads the rows of all jobs of the election.
func (c *rowCache) readView(ctx context.Context, conn *pgxpool.Conn, table string) view {
	began := time.Now()
	attempts := noAttemptsSQL
	if c.attempts.isUsable.Load() {
		attempts = c.attempts.name
	}

	var name string
	var now, due, commanded pgtype.Timestamptz
	seen := map[string]sighting{}
	rows, _ := conn.Query(ctx, fmt.Sprintf(listSQL, table, attempts), termctx.From(ctx).Election)
	_, err := pgx.ForEachRow(rows, []any{&now, &name, &due, &commanded}, func() error {
		seen[name] = sighting{due: due.Time, commanded: commanded.Time, databaseTime: now.Time, localTime: time.Now()}
		return nil
	})

	if isUnusable(err) {
		c.attempts.isUsable.Store(false)
	}
	if err != nil {
		return view{began: began}
	}
	return view{began: began, isRead: true, rows: seen}
}
