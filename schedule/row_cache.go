package schedule

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
)

const (
	findAttemptsSQL = `SELECT found IS NOT NULL, coalesce(pg_catalog.has_table_privilege(found, 'SELECT')
		AND pg_catalog.has_table_privilege(found, 'INSERT') AND pg_catalog.has_table_privilege(found, 'UPDATE'), false),
		pg_catalog.has_schema_privilege((pg_catalog.parse_ident($1))[1], 'CREATE') FROM pg_catalog.to_regclass($1) AS found`
	listSQL = `SELECT pg_catalog.clock_timestamp(), due.name, next_due, commanded_at FROM %s AS due LEFT JOIN %s AS other
		ON other.election OPERATOR(pg_catalog.=) due.election AND other.name OPERATOR(pg_catalog.=) due.name
		WHERE due.election OPERATOR(pg_catalog.=) $1`
	noAttempts = `(SELECT ''::pg_catalog.text AS election, ''::pg_catalog.text AS name,
		NULL::pg_catalog.timestamptz AS commanded_at)`
)

// rowCache is what the jobs of one term, one pool and one table share. One statement watches all their rows, which
// costs less than one for each job and notices a command sooner.
type rowCache struct {
	attempts atomic.Pointer[string] // the second table, quoted; nil unless it is usable
	warning  sync.Once

	// A job has a connection while it waits for this turn. So whoever has the turn must not wait for one.
	searching chan struct{} // has a value while a job uses the next three fields
	searched  time.Time     // for the second table
	wasFound  bool
	vanished  time.Time

	viewing chan struct{} // has a value while a job uses latest
	latest  view
}

// view is one reading of the rows of all jobs.
type view struct {
	began time.Time
	rows  map[string]rowState // nil after an error
}

// rowState is what a job has seen of its row.
type rowState struct {
	due, commanded time.Time
	now, at        time.Time // by the database's clock, and by ours
}

// shared returns the value that all jobs of the term have for the key.
func shared[T any](term context.Context, key any, fresh T) T {
	value, _ := termctx.From(term).Jobs.LoadOrStore(key, fresh)
	typed, _ := value.(T) // each type of key has one type of value
	return typed
}

func (j *Job) sharedCache(term context.Context) *rowCache {
	type key struct {
		pool  *pgxpool.Pool
		table string
	}
	fresh := &rowCache{searching: make(chan struct{}, 1), viewing: make(chan struct{}, 1)}
	return shared(term, key{j.config.Pool, j.table}, fresh)
}

// viewEvery is how often the cache reads the rows.
func viewEvery(term context.Context) time.Duration {
	return min(max(interval(term), 100*time.Millisecond), leader.DefaultCheckInterval)
}

// take waits for the turn. It returns false if ctx ends first.
func take(ctx context.Context, turn chan struct{}) bool {
	select {
	case turn <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// findAttempts returns the second table, or nothing if the jobs must do without it. It creates the table if it may. For
// a job that is due it always searches anew, so that no pause is missed.
func (c *rowCache) findAttempts(term context.Context, j *Job, conn *pgxpool.Conn, isDue bool) (string, error) {
	if c.attempts.Load() == nil {
		if !take(term, c.searching) {
			return "", j.explain("find", term.Err())
		}
		defer func() { <-c.searching }()
		if c.attempts.Load() == nil && (isDue || time.Since(c.searched) >= viewEvery(term)) {
			if err := c.search(term, j, conn); err != nil {
				return "", j.explain("find", err)
			}
			c.searched = time.Now()
		}
	}
	if table := c.attempts.Load(); table != nil {
		return *table, nil
	}
	return "", nil
}

func (c *rowCache) search(term context.Context, j *Job, conn *pgxpool.Conn) error {
	table := j.attemptsTable()
	var exists, isUsable, mayCreate bool
	find := func() error { return conn.QueryRow(term, findAttemptsSQL, table).Scan(&exists, &isUsable, &mayCreate) }
	if err := find(); err != nil {
		return err
	}
	if !exists && c.wasFound && c.vanished.IsZero() {
		c.vanished = time.Now()
	}
	problem := errors.New("the role may not use or create it")
	if !exists && time.Since(c.vanished) < 2*interval(term) { // a restore may be about to create it
		return nil
	} else if !exists && mayCreate {
		if err := j.createTable(term, conn, AttemptsSQL, jobtable.Attempts, table); err != nil {
			problem = err // or another election was quicker
		}
		if err := find(); err != nil {
			return err
		}
	}
	if c.wasFound, c.vanished = exists, (time.Time{}); isUsable {
		c.attempts.Store(&table)
	} else {
		c.doWithoutAttempts(term, j, problem)
	}
	return nil
}

func (j *Job) attemptsTable() string {
	return strings.TrimSuffix(j.table, tableName) + jobtable.Attempts
}

// doWithoutAttempts lets the jobs go on without the second table, until a later search finds it usable.
func (c *rowCache) doWithoutAttempts(term context.Context, j *Job, cause error) {
	c.attempts.Store(nil)
	c.warning.Do(func() {
		table := j.attemptsTable()
		hint := fmt.Sprintf("run schedule.AttemptsSQL, and GRANT SELECT, INSERT, UPDATE ON %s TO %s", table, j.role)
		if isRowSecurity(cause) {
			hint = "the table has row security, so " + j.role + " needs a policy for all its rows"
		}
		j.runner.Logger.WarnContext(term, "background jobs cannot be paused, and record no attempts",
			slog.String("table", table), slog.Any("error", cause), slog.String("hint", hint))
	})
}

// currentView returns a view that is younger than [viewEvery]. The first job that needs one reads it for all.
func (c *rowCache) currentView(term context.Context, j *Job) view {
	if !take(term, c.viewing) {
		return view{began: time.Now()}
	}
	defer func() { <-c.viewing }()
	if time.Since(c.latest.began) >= viewEvery(term) {
		c.latest = view{began: time.Now()}
		// Each job meets an error itself when it reads its row.
		_ = j.try(term, nil, j.firstLimit(term), unguarded(func(ctx context.Context, conn *pgxpool.Conn) error {
			c.latest = view{began: time.Now()}
			c.latest.rows = c.list(ctx, j, conn)
			return nil
		}))
	}
	return c.latest
}

// list returns nil after an error.
func (c *rowCache) list(ctx context.Context, j *Job, conn *pgxpool.Conn) map[string]rowState {
	attempts := noAttempts
	if table := c.attempts.Load(); table != nil {
		attempts = *table
	}
	var name string
	var now, due, commanded pgtype.Timestamptz
	states := map[string]rowState{}
	rows, _ := conn.Query(ctx, fmt.Sprintf(listSQL, j.table, attempts), termctx.From(ctx).Election)
	if _, err := pgx.ForEachRow(rows, []any{&now, &name, &due, &commanded}, func() error {
		states[name] = rowState{due.Time, commanded.Time, now.Time, time.Now()}
		return nil
	}); err != nil {
		if isUnusable(err) {
			c.attempts.Store(nil)
		}
		return nil
	}
	return states
}
