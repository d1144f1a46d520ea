package exporter_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// bannerStaysInView scrolls down a long page, and reports whether the banner is at the top of the window.
const bannerStaysInView = `(() => {
	document.querySelector("footer").style.height = "300vh";
	scrollTo(0, innerHeight);
	return scrollY > 0 && document.elementFromPoint(innerWidth / 2, 10).id === "connection";
})()`

func TestStatusPageRecoversFromFaults(t *testing.T) {
	db := pgtest.Database(t)
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	address, err := url.Parse(startExporter(t).url)
	if err != nil {
		t.Fatal(err)
	}
	exporter := httputil.NewSingleHostReverseProxy(address)
	var fault atomic.Value // an http.HandlerFunc
	fault.Store(http.HandlerFunc(exporter.ServeHTTP))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fault.Load().(http.HandlerFunc)(w, r)
	}))
	t.Cleanup(server.Close)
	b := startBrowser(t)
	b.open(t, server.URL+"/")
	b.awaitText(t, "#live", "No leader")
	// To save time, the page waits half a second for a response, not five.
	eval[bool](t, b, `(() => {
		const real = AbortSignal.timeout;
		AbortSignal.timeout = (ms) => real.call(AbortSignal, ms / 10);
		return true;
	})()`)
	for name, handler := range map[string]http.HandlerFunc{
		"refuses": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
		"hangs":   func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
	} {
		fault.Store(handler)
		b.awaitText(t, "#connection", "does not answer")
		if !eval[bool](t, b, bannerStaysInView) {
			t.Errorf("the exporter %s, but a scrolled page does not show the banner", name)
		}
		fault.Store(http.HandlerFunc(exporter.ServeHTTP))
		pgtest.Eventually(t, patience, "the page recovers from an exporter that "+name, func() (bool, string) {
			text := eval[string](t, b, `document.querySelector("#connection").innerText`)
			return text == "", text
		})
	}
	hold(t, db.DSN+"&application_name=psql")
	b.awaitText(t, "#live", "holds the lock")
}
