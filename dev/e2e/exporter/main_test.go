// Package exporter_test checks a running leader-exporter with a browser, and against its OpenAPI file.
package exporter_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

const patience = 30 * time.Second

func TestMain(m *testing.M) { pgtest.Main(m) }

// exporter is a running leader-exporter.
type exporter struct {
	url string
	log *syncbuf.Buffer
}

// startExporter runs it on a free port until the test ends. Set the database in the environment or with a flag.
func startExporter(t *testing.T, flags ...string) *exporter {
	t.Helper()
	return startExporterUntil(t, t.Context(), flags...)
}

// startExporterUntil runs it until ctx or the test ends. What a poll saw expires after three intervals, so a shorter
// interval would let a busy machine put unknown time into a term.
func startExporterUntil(t *testing.T, ctx context.Context, flags ...string) *exporter {
	t.Helper()
	p := rig.Serve(t, exec.Command(rig.Commands(t)+"/leader-exporter",
		append([]string{"--poll.interval=500ms", "--poll.max-duty-cycle=1"}, flags...)...))
	context.AfterFunc(ctx, p.Stop)
	return &exporter{"http://" + p.Address, p.Log}
}

// request returns the exporter's response, or status 502 if there is none. Of a stream, it returns the headers.
func (e *exporter) request(method, path string) *httptest.ResponseRecorder {
	response := httptest.NewRecorder()
	proxy := httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL = r.In.URL }}
	proxy.ModifyResponse = func(r *http.Response) error {
		if strings.HasPrefix(r.Header.Get("Content-Type"), "text/event-stream") {
			r.Body.Close()
			r.Body = http.NoBody
		}
		return nil
	}
	proxy.ServeHTTP(response, httptest.NewRequest(method, e.url+path, nil))
	return response
}

func (e *exporter) get(path string) *httptest.ResponseRecorder {
	return e.request(http.MethodGet, path)
}

func (e *exporter) awaitBody(t *testing.T, path, want string) {
	t.Helper()
	pgtest.Eventually(t, patience, want, func() (bool, string) {
		body := e.get(path).Body.String()
		return strings.Contains(body, want), body
	})
}

func newFile(t *testing.T, content string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
