package runbook_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/dev/e2e/runbook"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// requireBlockedJobShows pastes the command for a leader whose job hangs, and then for its standby.
func requireBlockedJobShows(t *testing.T, command runbook.Command) {
	t.Helper()
	db := pgtest.Database(t)
	const want = `plexsphere_background_leader%s %[2]d
plexsphere_background_loop_running{loop="hangs"} %[2]d
plexsphere_background_loop_running{loop="idle"} 0
`

	for election, labels := range map[string]string{"": "", "billing": `{election="billing"}`} {
		for _, leads := range []int{1, 0} {
			script, err := command.Fill(map[string]string{"YOUR-LEADER": startReplica(t, db.Pool(t), election)})
			if err != nil {
				t.Fatal(err)
			}

			want := fmt.Sprintf(want, labels, leads)
			pgtest.Eventually(t, patience, want, func() (bool, string) {
				out, _ := shell(t, t.TempDir(), script)
				return out == want, out
			})
		}
	}
}

// startReplica returns the address of its metrics. Its job "hangs" runs until the end of the test.
func startReplica(t *testing.T, pool *pgxpool.Pool, election string) string {
	t.Helper()
	registry := prometheus.NewRegistry()
	bg, err := background.New(background.Config{
		Pool: pool, Election: election, Registerer: registry, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}

	hang := func(context.Context, time.Time) error {
		<-t.Context().Done()
		return nil
	}
	bg.Cron("hangs", "@every 1s", hang)
	bg.Cron("idle", "@yearly", hang)

	stopped := make(chan error, 1)
	go func() { stopped <- bg.Run(t.Context()) }()
	t.Cleanup(func() { <-stopped })

	server := httptest.NewServer(promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}
