package collector_test

import (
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
	watcher, err := lockwatch.New(lockwatch.Config{
		ConnConfig: func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(dsn) },
		Locks:      []lockwatch.Lock{{Name: "leader", Key: lockkey.BackgroundLeader()}},
	})
	if err != nil {
		t.Fatal(err)
	}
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
