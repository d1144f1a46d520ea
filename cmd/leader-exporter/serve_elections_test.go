package main

import (
	"context"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// startReplica runs an elector with this name until stop is called, or until the test ends.
func startReplica(t *testing.T, db *pgtest.DB, election, name string) (elector *leader.Elector, stop func()) {
	t.Helper()
	elector, err := leader.New(leader.Config{
		Election:      election,
		Pool:          db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.RuntimeParams["application_name"] = "shop-api" }),
		Name:          name,
		WakeOnRelease: true,
		Logger:        slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = elector.Run(ctx) // nil, as its second call is its only error
	}()
	stop = func() {
		cancel()
		<-done
	}
	t.Cleanup(stop)
	return elector, stop
}

// Two services in one database have elections of their own. The exporter knows both leaders by the names of the
// elections.
func TestExporterTellsElectionsApart(t *testing.T) {
	db := pgtest.Database(t)
	t.Setenv("DSN", db.DSN)
	e := startExporter(t, "--config.file="+string(newTestFile(t,
		`targets: [{name: shop, dsn: "${DSN}", locks: [{election: ""}, {election: billing}]}]`)))
	startReplica(t, db, "", "shop-1")
	startReplica(t, db, "billing", "billing-1")
	for election, leads := range map[string]string{"": "shop-1", "billing": "billing-1"} {
		want := regexp.MustCompile(fmt.Sprintf(
			`leader_lock_holder_info{application_name=%q.*,election=%q,lock="background-leader",`, "shop-api/"+leads, election))
		pgtest.Eventually(t, patience, leads+" leads", func() (bool, string) {
			page, err := get(t.Context(), e.url+"/metrics")
			return err == nil && want.MatchString(page), fmt.Sprint(err, page)
		})
	}
}

// Three replicas share one application_name. Metrics, check, status page and history name the one that leads, and
// the exporter takes none of them for foreign.
func TestExporterNamesTheReplicaThatLeads(t *testing.T) {
	db := pgtest.Database(t)
	t.Setenv("DSN", db.DSN)
	config := "--config.file=" + string(newTestFile(t, `targets: [{name: shop, dsn: "${DSN}", locks: [
		{name: background-leader, key: plxs/1, expected_application_names: [shop-api]}]}]`))
	e := startExporter(t, config)
	electors, stops := make(map[string]*leader.Elector), make(map[string]func())
	for i := range 3 {
		name := fmt.Sprint("api-7d9f-x", i)
		electors[name], stops[name] = startReplica(t, db, "", name)
	}
	for len(electors) > 0 {
		var leads string
		pgtest.Eventually(t, patience, "a replica leads", func() (bool, string) {
			for name, elector := range electors {
				if elector.IsLeader() {
					leads = name
				}
			}
			return leads != "", ""
		})
		want := "shop-api/" + leads
		for path, pattern := range map[string]string{
			"/metrics":      `leader_lock_foreign_holder{.*} 0\n(?s:.*)leader_lock_holder_info{application_name="` + want + `"`,
			"/":             `class="lock good"(?s:.*)<strong>` + want + " leads</strong>",
			"/api/v1/terms": `"` + want + `".*"ongoing":true`,
		} {
			pgtest.Eventually(t, patience, path+" shows that "+want+" leads", func() (bool, string) {
				page, err := get(t.Context(), e.url+path)
				return err == nil && regexp.MustCompile(pattern).MatchString(page), fmt.Sprint(err, page)
			})
		}
		if code, table, problem := command(t, "check", config); code != exitOK || !strings.Contains(table, " "+want+" ") {
			t.Errorf("%s leads, and check exits with %d\n%s%s", want, code, table, problem)
		}
		stops[leads]()
		delete(electors, leads)
	}
}
