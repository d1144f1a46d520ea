package exporter_test

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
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

// proxy stands before an exporter, and can answer in its place.
type proxy struct {
	url      string
	exporter http.HandlerFunc
	answer   atomic.Value // an http.HandlerFunc
}

func startProxy(t *testing.T, e *exporter) *proxy {
	t.Helper()
	address, err := url.Parse(e.url)
	if err != nil {
		t.Fatal(err)
	}

	p := &proxy{exporter: httputil.NewSingleHostReverseProxy(address).ServeHTTP}
	p.answer.Store(p.exporter)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.answer.Load().(http.HandlerFunc)(w, r)
	}))
	t.Cleanup(server.Close)

	p.url = server.URL
	return p
}

func TestStatusPageRecoversFromFaults(t *testing.T) {
	db := pgtest.Database(t)
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	p := startProxy(t, startExporter(t))
	b := startBrowser(t)
	b.open(t, p.url+"/")
	b.awaitText(t, "#live", "No leader")
	// To save time, the page waits half a second for a response, not five.
	eval[bool](t, b, `(() => {
		const real = AbortSignal.timeout;
		AbortSignal.timeout = (ms) => real.call(AbortSignal, ms / 10);
		return true;
	})()`)
	for name, fault := range map[string]struct {
		banner string
		answer http.HandlerFunc
	}{
		"refuses": {"does not answer", func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}},
		"hangs": {"does not answer", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }},
		"wants another login": {"Reload this page", func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusUnauthorized)
		}},
		"redirects to a login": {"Reload this page", http.RedirectHandler("/login", http.StatusFound).ServeHTTP},
	} {
		p.answer.Store(fault.answer)
		b.awaitText(t, "#connection", fault.banner)
		if eval[bool](t, b, `document.querySelector(".advice").checkVisibility()`) {
			t.Errorf("the exporter %s, but the page still gives advice", name)
		}
		if !eval[bool](t, b, bannerStaysInView) {
			t.Errorf("the exporter %s, but a scrolled page does not show the banner", name)
		}
		p.answer.Store(p.exporter)
		pgtest.Eventually(t, patience, "the page recovers from an exporter that "+name, func() (bool, string) {
			text := eval[string](t, b, `document.querySelector("#connection").innerText`)
			return text == "", text
		})
	}
	hold(t, db.DSN+"&application_name=psql")
	b.awaitText(t, "#live", "holds the lock")
}

func TestStatusPageWorksBelowAPrefixWithoutItsLastSlash(t *testing.T) {
	p := startProxy(t, startWithoutLeader(t))
	p.answer.Store(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rest, isBelow := strings.CutPrefix(r.URL.Path, "/leader")
		if !isBelow {
			http.NotFound(w, r)
			return
		}
		r.URL.Path = cmp.Or(rest, "/")
		p.exporter(w, r)
	}))

	b := startBrowser(t)
	b.open(t, p.url+"/leader?utm_source=pager&range=7d")
	b.awaitText(t, "#live", "No leader")
	b.awaitRefresh(t)

	got := eval[string](t, b, `[document.querySelector("[aria-current=true]").innerText,
		document.querySelector("footer a").pathname].join()`)
	if got != "7 days,/leader/metrics" || answerColour(t, b) != red {
		t.Errorf("the range and a link are %q, and the answer's colour is %s", got, answerColour(t, b))
	}
}

func TestStatusPageReloadsIfItsScriptIsMissing(t *testing.T) {
	p := startProxy(t, startWithoutLeader(t))
	var loads atomic.Int32
	p.answer.Store(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			http.NotFound(w, r)
			return
		}
		loads.Add(1)
		p.exporter(w, r)
	}))

	startBrowser(t).open(t, p.url+"/")
	pgtest.Eventually(t, patience, "the page is loaded again", func() (bool, string) { return loads.Load() > 1, "" })
}
