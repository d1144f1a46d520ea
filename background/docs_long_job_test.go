package background_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// With the advice of docs/before-you-deploy.md, the first election keeps its lock and its labels. It hands over while
// the long job drains.
func TestPostgresLongJobOnASecondRunnerHoldsUpNoOtherWork(t *testing.T) {
	registerer, gatherer := prometheus.DefaultRegisterer, prometheus.DefaultGatherer
	t.Cleanup(func() { prometheus.DefaultRegisterer, prometheus.DefaultGatherer = registerer, gatherer })
	fresh := prometheus.NewRegistry()
	prometheus.DefaultRegisterer, prometheus.DefaultGatherer = fresh, fresh

	db := pgtest.Database(t)
	pool, conn, mux := db.Pool(t), db.Connect(t), http.NewServeMux()
	awaitSeries := func(series string) {
		t.Helper()
		pgtest.Eventually(t, maxWait, series, func() (bool, string) {
			page := httptest.NewRecorder()
			mux.ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
			return strings.Contains(page.Body.String(), "\nplexsphere_background_"+series+"\n"), page.Body.String()
		})
	}
	awaitTrue := func(query string) {
		t.Helper()
		pgtest.Eventually(t, maxWait, query, func() (holds bool, _ string) {
			err := conn.QueryRow(t.Context(), query).Scan(&holds)
			return holds, fmt.Sprint(err)
		})
	}

	sigterm, stop := context.WithCancel(t.Context())
	working, finish := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		err := runWithLongJob(sigterm, pool, mux, func(ctx context.Context, _ time.Time) error {
			<-working.Done()
			return ctx.Err()
		})
		if err != nil {
			t.Error(err)
		}
	})

	awaitSeries("leader 1")
	awaitTrue("SELECT NOT pg_try_advisory_xact_lock(1886156915, 1)")
	pgtest.Eventually(t, maxWait, "the job is made due", func() (bool, string) {
		err := schedule.RunNow(t.Context(), pool, schedule.Ref{Name: "export"})
		return err == nil, fmt.Sprint(err)
	})
	awaitSeries(`loop_running{loop="export"} 1`)

	stop()
	awaitTrue("SELECT pg_try_advisory_xact_lock(1886156915, 1)")
	awaitSeries("leader 0")
	awaitSeries(`leader{election="export"} 1`)

	finish()
	awaitTrue("SELECT last_due IS NOT NULL FROM plexsphere_schedule")
}
