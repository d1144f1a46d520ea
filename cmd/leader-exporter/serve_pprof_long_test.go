//go:build long

package main

import (
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// The server ends other requests after 30 seconds.
func TestLongProfileTakesAsLongAsRequested(t *testing.T) {
	t.Parallel()
	file := newTestFile(t, "targets: [{name: main, dsn: '"+pgtest.Database(t).DSN+"'}]")
	e := startExporter(t, "--config.file="+string(file), "--web.enable-pprof")
	begin := time.Now()
	response, err := http.Get(e.url + "/debug/pprof/profile?seconds=32")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	profile, err := io.ReadAll(response.Body)
	if took := time.Since(begin); err != nil || response.StatusCode != 200 || len(profile) == 0 || took < 32*time.Second {
		t.Errorf("%s, %v, %d bytes after %v", response.Status, err, len(profile), took)
	}
}
