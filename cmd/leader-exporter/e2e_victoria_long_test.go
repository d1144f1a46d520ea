//go:build long

package main

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/leader"
)

// The rules are the shipped ones, and VictoriaMetrics keeps its default delays.
func TestLongVictoriaMetricsPagesForNoLeaderAndTwo(t *testing.T) {
	t.Parallel()
	shared := pgtest.Database(t)
	old := serveReplica(t, shared)
	pgtest.Eventually(t, patience, "the first replica leads", func() (bool, string) { return old.IsLeader(), "" })
	last := serveReplica(t, pgtest.Database(t))

	pager := startPager(t)
	m := monitoring{
		"OLD": old.address, "NEW": serveReplica(t, shared).address, "LAST": last.address,
		"ONE": serveReplica(t, pgtest.Database(t)).address, "TWO": serveReplica(t, pgtest.Database(t)).address,
		"STORE": freeAddress(t), "VMALERT": freeAddress(t), "MANAGER": rig.Alertmanager(t, pager.routes).Address,
	}
	jobs := saveYAML(t, m.expand(`
scrape_configs:
  - job_name: api
    scrape_interval: 5s
    params: {token: [s3cret]}
    static_configs:
      - {targets: ["$OLD", "$NEW"], labels: {deployment: takeover}}
      - {targets: ["$LAST"], labels: {deployment: none}}
      - {targets: ["$ONE", "$TWO"], labels: {deployment: two}}
      - {targets: ["$ONE", "`+freeAddress(t)+`"], labels: {deployment: wrong-port}}`))

	rig.Start(t, exec.Command("victoria-metrics",
		"-httpListenAddr="+m["STORE"], "-storageDataPath="+t.TempDir(), "-promscrape.config="+jobs)).IsForeign = true
	rig.Start(t, exec.Command("vmalert", strings.Fields(m.expand(`-httpListenAddr=$VMALERT -notifier.url=http://$MANAGER
		-datasource.url=http://$STORE -remoteWrite.url=http://$STORE
		-rule=../../deploy/prometheus/background-leader.rules.yaml`))...)).IsForeign = true

	// The takeover comes first, so its false page would be due no later than the real one.
	for _, r := range []*servedReplica{old, last} {
		pgtest.Eventually(t, 2*patience, "the leader is scraped", func() (bool, string) { return r.scrapes.Load() > 2, "" })
		r.stop()
	}

	pager.await(t, `"alertname":"BackgroundLeaderMissing","deployment":"none"`)
	pager.await(t, `"alertname":"BackgroundLeaderMultiple","deployment":"two"`)
	pager.await(t, "Claiming to lead: "+min(m["ONE"], m["TWO"])+", "+max(m["ONE"], m["TWO"])+".")

	flags := m.expand("--prometheus.url=http://$STORE --rules.elsewhere --deployment=")
	awaitDoctor(t, flags+"wrong-port", 1, "fail +replicas +Prometheus cannot scrape.*no leader: not checked")
	awaitDoctor(t, flags+"two --replicas=2", 0, "The gauges add up to 2.*ok +replicas")

	const pendingOrFiring = `/api/v1/query?query=ALERTS{severity="critical"}`
	active, err := get(t.Context(), "http://"+m["STORE"]+pendingOrFiring)
	if !strings.Contains(active, `"none"`) || strings.Contains(active+pager.got.String(), `"takeover"`) {
		t.Errorf("want an alert for the outage, and none for the takeover: %v\n%s\n%s", err, active, &pager.got)
	}
}

type servedReplica struct {
	*leader.Elector
	address string
	scrapes atomic.Int32
	stop    func() // closes the port first, so that the last sample is a claim to lead, as after a crash
}

func serveReplica(t *testing.T, db *pgtest.DB) *servedReplica {
	registry := prometheus.NewRegistry()
	elector, err := leader.New(leader.Config{
		Pool: db.Pool(t), Registerer: registry, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}

	r := &servedReplica{Elector: elector}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, request)
		r.scrapes.Add(1)
	}))
	r.address = server.Listener.Addr().String()

	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(t.Context())
	running.Go(func() { elector.Run(ctx) })

	r.stop = func() {
		server.Close()
		cancel()
		running.Wait()
	}
	t.Cleanup(r.stop)

	return r
}
