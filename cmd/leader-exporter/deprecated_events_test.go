package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestEventsFollowDatabaseAndConfigurationUntilTheStop(t *testing.T) {
	db := pgtest.Database(t)
	const targets = "targets: [{name: %s, dsn: '%s'}]"
	file := newTestFile(t, fmt.Sprintf(targets, "one", db.DSN))
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	e := startExporterUntil(t, ctx, "--config.file="+string(file), "--web.enable-lifecycle")
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, e.url+"/api/v1/events", nil)
	response, err := (&http.Client{Timeout: patience}).Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	await := func(text string) {
		t.Helper()
		for !strings.Contains(lines.Text(), text) {
			if !lines.Scan() {
				t.Fatalf("no %s: %v", text, lines.Err())
			}
		}
	}
	await(`"verdict":"unheld"`)
	hold(t, db.DSN)
	await(`"ongoing":true`)
	await(`"verdict":"held"`)
	file.write(t, fmt.Sprintf(targets, "two", db.DSN))
	e.reload(t)
	await(`data: {"target":"one"}`)
	await(`"target":"two"`)
	stop()
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		t.Errorf("the stream did not end by itself: %v", err)
	}
}
