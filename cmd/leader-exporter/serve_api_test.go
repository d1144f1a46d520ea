package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// terms requests the terms that the query selects.
func (e *exporter) terms(t *testing.T, query string) []status.Term {
	t.Helper()
	body, err := get(t.Context(), e.url+"/api/v1/terms"+query)
	if err != nil {
		t.Fatal(err)
	}
	var response status.TermsResponse
	if err := json.Unmarshal([]byte(body), &response); err != nil {
		t.Fatal(err)
	}
	return response.Terms
}

// awaitBody waits until the response to a path contains the text.
func (e *exporter) awaitBody(t *testing.T, path, want string) {
	t.Helper()
	pgtest.Eventually(t, patience, path+" contains "+want, func() (bool, string) {
		body, err := get(t.Context(), e.url+path)
		return err == nil && strings.Contains(body, want), fmt.Sprint(body, err)
	})
}

// After a reload, a changed target continues its term, and a removed target is gone.
func TestAPIFollowsDatabaseAndConfiguration(t *testing.T) {
	db, other := pgtest.Database(t), pgtest.Database(t)
	const both = "targets:\n  - {name: one, dsn: '%s', labels: {tier: %s}}\n  - {name: two, dsn: '%s'}\n"
	file := newTestFile(t, fmt.Sprintf(both, db.DSN, "a", other.DSN))
	e := startExporter(t, "--config.file="+string(file), "--web.enable-lifecycle")
	e.awaitBody(t, "/api/v1/locks", `"target":"one","labels":{"tier":"a"},"datname":"`)

	holder := hold(t, db.DSN)
	e.awaitBody(t, "/api/v1/locks?target=one", `"verdict":"held"`)
	e.awaitBody(t, "/api/v1/terms?target=one", `"ongoing":true`)
	begun := e.terms(t, "?target=one")

	file.write(t, fmt.Sprintf(both, db.DSN, "b", other.DSN))
	if status, body := e.reload(t); status != http.StatusOK {
		t.Fatal(status, body)
	}
	pgtest.Eventually(t, patience, "the term is seen by the new watcher", func() (bool, string) {
		now := e.terms(t, "?target=one")
		return len(now) == 1 && now[0].Start.Equal(begun[0].Start) &&
			now[0].LastSeen.After(begun[0].LastSeen.Add(200*time.Millisecond)), fmt.Sprintf("%+v", now)
	})
	if _, err := holder.Exec(t.Context(), "SELECT pg_advisory_unlock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
	e.awaitBody(t, "/api/v1/terms?target=one", `"end":"`)

	file.write(t, fmt.Sprintf("targets: [{name: one, dsn: '%s'}]\n", db.DSN))
	if status, body := e.reload(t); status != http.StatusOK {
		t.Fatal(status, body)
	}
	if body, err := get(t.Context(), e.url+"/api/v1/locks"); err != nil || strings.Contains(body, `"two"`) {
		t.Errorf("after the reload: %v\n%s", err, body)
	}
}
