//go:build long

package main

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/testing/hostile"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// startProcess runs the exporter in its own process until the test ends. files is the number of files that it may open.
// It is built without the race detector, which makes a scrape ten times slower.
func startProcess(t *testing.T, files int, flags ...string) *exporter {
	t.Helper()
	program := rig.Commands(t) + "/leader-exporter"
	script := fmt.Sprintf(`ulimit -n %d; exec "$0" "$@"`, files)
	p := rig.Serve(t, exec.Command("sh", append([]string{"-c", script, program}, flags...)...))
	e := &exporter{url: "http://" + p.Address, log: p.Log}
	e.awaitMetrics(t, []string{`leader_lock_up{.*} 1`})
	return e
}

// attack starts malicious clients until the test ends.
func (e *exporter) attack(t *testing.T, clients int, client hostile.Client) {
	t.Helper()
	t.Cleanup(hostile.Attack(strings.TrimPrefix(e.url, "http://"), clients, client))
}

// scrapeBeside requires that 100 scrapes succeed during an attack.
func (e *exporter) scrapeBeside(t *testing.T, attack string) {
	t.Helper()
	took := e.scrapes(t, 100, 20, `leader_lock_up{.*} 1`)
	fmt.Printf("scrapes beside %s: median %v, slowest %v\n", attack, took[50].Round(time.Millisecond),
		took[99].Round(time.Millisecond))
}

// newHistory creates a history file. Its first page of 1,000 terms is larger than the kernel's buffer for one client.
func newHistory(t *testing.T) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "history")
	store := history.Open(history.Config{Path: path, Logger: slog.New(slog.DiscardHandler)})
	var terms []lockwatch.Term
	for i := range 1000 {
		start := time.Now().Add(time.Duration(i-2000) * time.Second)
		holder := lockwatch.Holder{PID: uint32(i + 1), ApplicationName: "plexsphere", BackendStart: start}
		terms = append(terms, lockwatch.Term{
			Datname: "db", Lock: "l", Key: lockkey.BackgroundLeader(), Holder: holder,
			StartedAfter: start, Start: start, LastSeen: start, End: start,
		})
	}
	store.Record("default", lockwatch.Snapshot{Changes: terms})
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	return path
}

// Scrapes succeed during an attack with 200 connections, even if the exporter may open fewer files than that needs.
func TestLoadScrapesSucceedDuringAttacks(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	for _, files := range []int{1024, 256} {
		t.Run(fmt.Sprint(files, " files"), func(t *testing.T) {
			e := startProcess(t, files, "--history.path="+newHistory(t))
			e.scrapeBeside(t, "nobody")
			for _, client := range hostile.Mix() {
				e.attack(t, 40, client)
			}
			e.scrapeBeside(t, fmt.Sprintf("200 hostile connections, with %d files", files))
		})
	}
}

// An exporter that may open 256 files accepts 128 connections. Clients that use all of them cannot block scrapes or the
// connection to the database.
func TestLoadClientsCannotUseUpAllConnections(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	for _, attack := range []struct {
		clients int
		client  hostile.Client
		what    string
	}{{400, hostile.AskOnce, "400 idle connections"}, {
		150, hostile.AskAgain("/metrics?x=", 10),
		"150 connections that never pause",
	}} {
		t.Run(attack.what, func(t *testing.T) {
			e := startProcess(t, 256)
			e.attack(t, attack.clients, attack.client)
			e.scrapeBeside(t, attack.what)
		})
	}
}

// A client can reset its HTTP/2 streams to avoid the limit for concurrent requests.
func TestLoadScrapesSucceedWhileAClientResetsStreams(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	config, client := newTLS(t, "")
	client.Timeout = 10 * time.Second
	e := startExporter(t, config)
	e.attack(t, 1, hostile.ResetStreams)
	succeeded := 0
	for range 100 {
		response, err := client.Get("https" + strings.TrimPrefix(e.url, "http") + "/metrics")
		if err != nil {
			t.Log(err)
			continue
		}
		if _, err := io.Copy(io.Discard, response.Body); err == nil && response.StatusCode == http.StatusOK {
			succeeded++
		} else {
			t.Log(response.Status, err)
		}
		response.Body.Close()
	}
	if succeeded != 100 {
		t.Errorf("%d of 100 scrapes succeeded", succeeded)
	}
}

func TestLoadClientsThatDoNotReadCannotBlockOthers(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	e := startProcess(t, 1024, "--history.path="+newHistory(t))
	e.attack(t, 50, hostile.ReadNothing("/api/v1/terms?limit=1000"))
	for range 10 {
		for _, path := range []string{"/", "/api/v1/locks", "/api/v1/terms"} {
			if _, err := get(t.Context(), e.url+path); err != nil {
				t.Error(err)
			}
		}
	}
}
