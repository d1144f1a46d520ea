package web_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/exporter/web"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
)

// brokenHistory returns an error that contains the path of the file.
type brokenHistory struct{}

func (brokenHistory) Terms(history.Query) (history.Page, error) {
	return history.Page{}, errors.New("/var/lib/secret/history: input/output error")
}

func (brokenHistory) Err() error { return nil }

// The response must not contain the path of the file.
func TestOnlyTheLogSaysWhyTheHistoryCannotBeRead(t *testing.T) {
	logs := &logtest.Lines{}
	handler := web.New(web.Config{
		Targets: func() []status.Target { return nil }, Metrics: prometheus.NewRegistry(), History: brokenHistory{},
		Logger: slog.New(logs),
	})
	got := httptest.NewRecorder()
	handler.ServeHTTP(got, httptest.NewRequest(http.MethodGet, "/api/v1/terms", nil))
	if body := got.Body.String(); got.Code != http.StatusInternalServerError || strings.Contains(body, "/var/lib") {
		t.Errorf("%d %s", got.Code, body)
	}
	if lines := logs.With("ERROR cannot read the history error=/var/lib/secret/history"); len(lines) != 1 {
		t.Errorf("%d lines, want 1", len(lines))
	}
}

// escapeError returns Go's text for a malformed escape in a URL, as it appears within a JSON string.
func escapeError(escape string) string {
	quoted := strconv.Quote(url.EscapeError(escape).Error())
	return quoted[1 : len(quoted)-1]
}

// A response reports only the first few mistakes of a request, and shortens their values.
func TestErrorResponsesAreShort(t *testing.T) {
	r := newRig(t)
	long := strings.Repeat("x", 4000)
	many := "a=1"
	for i := range 2000 {
		many += fmt.Sprintf("&b%d=%%zz", i)
	}
	for path, want := range map[string]string{
		"/api/v1/locks?" + many:             "parameter a: unknown, want one of",
		"/api/v1/locks?" + long:             "unknown, want one of target",
		"/api/v1/locks?target=a%" + long:    escapeError("%xx"),
		"/api/v1/terms?from=" + long:        "not an RFC 3339 time",
		"/api/v1/terms?gaps=" + long:        "neither true nor false",
		"/api/v1/terms?limit=" + long:       "not an integer",
		"/api/" + strings.Repeat("<", 4000): "unknown, see /api/v1/openapi.yaml",
	} {
		got := r.get(path)
		if body := got.Body.String(); got.Code < 400 || got.Code >= 500 || !strings.Contains(body, want) || len(body) > 1000 {
			t.Errorf("%.40s: %d with %d bytes, want %q in at most 1000: %.200s", path, got.Code, len(body), want, body)
		}
	}
}
