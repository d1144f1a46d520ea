package lockwatch_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// A server that refuses the login, the database or one more connection is asked less often, and so is one that
// takes too long to read pg_locks. A server that does not respond is asked as often as usual.
func TestWatcherIsPatientWithRefusals(t *testing.T) {
	db := pgtest.Database(t)
	admin, role := db.Connect(t), db.Name+"_limited"
	exec(t, admin, "CREATE ROLE "+role+" LOGIN CONNECTION LIMIT 0")
	t.Cleanup(func() { _ = db.Server.Exec(context.Background(), "postgres", "DROP ROLE "+role) })
	slow := pgtest.Database(t)
	blocker := slow.Connect(t)
	exec(t, blocker, "BEGIN")
	exec(t, blocker, "LOCK TABLE pg_locks")
	for name, tc := range map[string]struct {
		dsn  string
		less bool
	}{
		"unknown role":         {strings.Replace(db.DSN, "postgres@", "nobody_"+db.Name+"@", 1), true},
		"unknown database":     {db.Server.DSN("no_" + db.Name), true},
		"too many connections": {strings.Replace(db.DSN, "postgres@", role+"@", 1), true},
		"slow pg_locks":        {slow.DSN, true},
		"connection refused":   {"host=127.0.0.1 port=1", false},
	} {
		cfg := leaderLock(tc.dsn)
		cfg.PollTimeout = time.Second
		w := newWatcher(t, cfg)
		s, err := w.Poll(t.Context())
		if err == nil || s.Interval > pollInterval != tc.less {
			t.Errorf("%s: %v; next poll after %v, want more than %v: %v", name, err, s.Interval, pollInterval, tc.less)
		}
	}
}

// The time between two attempts grows to at most 30 seconds. The log says so. When the refusals end, the interval
// is the usual one again.
func TestTimeBetweenRefusalsGrowsTo30Seconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var at []time.Time
		log := &syncbuf.Buffer{}
		refusal := error(&pgconn.PgError{Code: "28P01"})
		healed := time.Now().Add(10 * time.Minute)
		cfg := leaderLock("")
		cfg.PollInterval = time.Second
		cfg.Logger = slog.New(slog.NewTextHandler(log, nil))
		cfg.ConnConfig = func() (*pgx.ConnConfig, error) {
			at = append(at, time.Now())
			if time.Now().After(healed) {
				return nil, errors.New("the server is starting")
			}
			return nil, refusal
		}
		w := newWatcher(t, cfg)
		ctx, cancel := context.WithTimeout(t.Context(), 11*time.Minute)
		defer cancel()
		if err := w.Run(ctx); err != nil {
			t.Fatal(err)
		}
		var longest time.Duration
		refusals := 0
		for i, next := range at[1:] {
			if gap := next.Sub(at[i]); at[i].After(healed) && gap != time.Second {
				t.Errorf("%v between two polls after the refusals", gap)
			} else {
				longest = max(longest, gap)
			}
			if !next.After(healed) {
				refusals++
			}
		}
		if longest > 30*time.Second || longest < 20*time.Second || refusals > 50 {
			t.Errorf("%d refusals in ten minutes, at most %v apart", refusals, longest)
		}
		if got := w.Snapshot(); got.Interval != time.Second || got.Err == nil {
			t.Errorf("interval %v, error %v", got.Interval, got.Err)
		}
		if !strings.Contains(log.String(), "next_poll=") || strings.Count(log.String(), "polling less often") != 1 {
			t.Errorf("log:\n%s", log)
		}
	})
}
