package exporter_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// Scripts outside of a browser can still reload it.
func TestOtherSitesCannotReload(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	e := startExporter(t, "--web.enable-lifecycle")
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<!doctype html><form method="post" action="%s/-/reload"></form>`+
			`<script>document.forms[0].submit()</script>`, e.url)
	}))
	t.Cleanup(site.Close)
	b := startBrowser(t)
	b.open(t, site.URL)
	b.awaitText(t, "body", crossOriginRefusal())
	const reloaded = `msg="configuration reloaded"`
	if strings.Contains(e.log.String(), reloaded) {
		t.Error("a page of another site has reloaded the configuration")
	}
	if response := e.request(http.MethodPost, "/-/reload"); response.Code != http.StatusOK {
		t.Errorf("a script cannot: %d %s", response.Code, response.Body)
	}
	pgtest.Eventually(t, patience, reloaded, func() (bool, string) {
		return strings.Count(e.log.String(), reloaded) == 1, e.log.String()
	})
}

// crossOriginRefusal returns Go's response to a form from another port of the same host.
func crossOriginRefusal() string {
	request := httptest.NewRequest(http.MethodPost, "/", nil)
	request.Header.Set("Sec-Fetch-Site", "same-site")
	response := httptest.NewRecorder()
	http.NewCrossOriginProtection().Handler(http.NotFoundHandler()).ServeHTTP(response, request)
	return strings.TrimSpace(response.Body.String())
}
