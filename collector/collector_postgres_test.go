package collector_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/collector"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// scrape polls a database once and returns the values of the metrics that have no labels of their own.
func scrape(t *testing.T, dsn string) map[string]float64 {
	t.Helper()
	return pollAndScrape(t, newWatcher(t, dsn))
}

func newWatcher(t *testing.T, dsn string, resume ...lockwatch.Term) *lockwatch.Watcher {
	t.Helper()
	watcher, err := lockwatch.New(lockwatch.Config{
		ConnConfig: func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(dsn) },
		Locks:      []lockwatch.Lock{{Name: "leader", Key: lockkey.BackgroundLeader()}},
		Resume:     resume,
	})
	if err != nil {
		t.Fatal(err)
	}
	return watcher
}

func pollAndScrape(t *testing.T, watcher *lockwatch.Watcher) map[string]float64 {
	t.Helper()
	if _, err := watcher.Poll(t.Context()); err != nil {
		t.Fatal(err)
	}
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(collector.New([]collector.Target{{Name: "default", Source: watcher}}))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	values := make(map[string]float64)
	for _, family := range families {
		values[family.GetName()] = family.GetMetric()[0].GetGauge().GetValue()
	}
	return values
}

// Each statement starts the age beside it, so the ages must be in descending order.
func TestAgesAreThoseOfTheHoldersSession(t *testing.T) {
	db := pgtest.Database(t)
	holder, older := db.Connect(t), time.Now()
	steps := []struct{ sql, age string }{
		{"SELECT pg_advisory_lock(1886156915, 1)", "leader_lock_holder_heartbeat_age_seconds"},
	}
	for _, step := range steps {
		if _, err := holder.Exec(t.Context(), step.sql); err != nil {
			t.Fatal(err)
		}
	}
	values := scrape(t, db.DSN)
	limit := time.Since(older).Seconds()
	for _, step := range steps {
		if age := values[step.age]; age <= 0 || age >= limit {
			t.Errorf("%s is %v, want more than 0 and less than %v", step.age, age, limit)
		}
		limit = values[step.age]
	}
}

// A term that began in the server's future is what a clock that was set back leaves.
func TestTermAgesAlthoughTheServersClockIsBehindIt(t *testing.T) {
	db := pgtest.Database(t)
	holder := db.Connect(t)
	lead := func() {
		if _, err := holder.Exec(t.Context(), "SELECT pg_try_advisory_lock(1886156915, 1)"); err != nil {
			t.Fatal(err)
		}
	}
	lead()
	first, err := newWatcher(t, db.DSN).Poll(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	term := *first.Locks[0].Term
	term.Start = term.Start.Add(time.Hour)
	term.LastSeen = term.Start
	watcher := newWatcher(t, db.DSN, term)

	pgtest.Eventually(t, 30*time.Second, "the resumed term ages", func() (bool, string) {
		lead()
		got := pollAndScrape(t, watcher)
		isResumed := got["leader_lock_term_start_timestamp_seconds"] > float64(time.Now().Unix()+60)
		return isResumed && got["leader_lock_term_age_seconds"] > 0, fmt.Sprint(got)
	})
}
