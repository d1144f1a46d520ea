//go:build long

package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestLongEachDashboardIsCheckedInAllVariants(t *testing.T) {
	s := newServer(t)
	pictures := t.TempDir()
	code, out := runCommand(t, s, map[string]string{"LEADER_EXPORTER_ARTEFACTS": pictures})
	if code != 0 {
		t.Fatalf("exit %d: %s", code, out)
	}
	for _, want := range []string{"ok   Fleet, dark, 1600", "ok   Deployment, light, 1366", "ok   Leaders, light, 800"} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in %s", want, out)
		}
	}
	if want := "GET /api/datasources/uid/testgrafana-prometheus/health"; !slices.Contains(s.requests, want) {
		t.Errorf("not asked: %s", want)
	}
	if found, _ := filepath.Glob(pictures + "/*.png"); len(found) != 18 {
		t.Errorf("pictures: %q", found)
	}
}

// requireProblems fails the test unless the program fails and reports all of these.
func requireProblems(t *testing.T, s *server, want ...string) {
	t.Helper()
	code, out := runCommand(t, s, nil)
	if code != 1 {
		t.Errorf("exit %d, want 1", code)
	}
	for _, text := range want {
		if !strings.Contains(out, text) {
			t.Errorf("no %q in %s", text, out)
		}
	}
}

// Grafana shows these without an error.
func TestLongMistakesOfDashboardsAreReported(t *testing.T) {
	s := newServer(t)
	for old, with := range map[string]string{
		"fillText('leader'":           "fillText('0+'",
		`<div role="gridcell">0<`:     `<div role="gridcell" style="color: orange">0<`,
		`<div role="grid">`:           `<div role="grid" style="overflow: auto"><div style="width: 2000px">x</div>`,
		`background: red"></i>nobody`: `background: blue"></i>b`,
	} {
		if !strings.Contains(s.page, old) {
			t.Fatalf("the page has no %q", old)
		}
		s.page = strings.Replace(s.page, old, with, 1)
	}
	s.settings = "<h3>HTTP</h3><h3>Auth</h3>"
	requireProblems(t, s, "Fleet, dark, 1600 pixels: One: a 0 does not have the colour of text",
		"pixels of the columns are cut off", "Two: the timeline shows 0+ instead of a word",
		"Three: these have the same colour: b, a", `settings of the data source: the sections are ["HTTP" "Auth"]`)
}

func TestLongErrorsOfPanelsAreReported(t *testing.T) {
	s := newServer(t)
	s.answer = `{"results": {"A": {"error": "parse error", "status": 400}}}`
	s.page += `<button data-testid="data-testid Panel status error" aria-label="bad query"></button>
		<script>fetch('/api/ds/query', {method: 'POST'}).then(() => document.body.insertAdjacentHTML('beforeend',
			'<i data-testid="data-testid Panel data error message">Data is missing a time field</i>'))</script>`
	requireProblems(t, s, "query A: parse error", "Panel status error: bad query", "missing a time field")
}

// The data of one panel is not proof that another one has its own.
func TestLongEachPanelNeedsItsOwnData(t *testing.T) {
	s := newServer(t)
	s.page = strings.Replace(s.page, "[1, 2, 3]", "[1, 3]", 1)
	server, err := newGrafana(s.URL, "admin", "secret")
	if err != nil {
		t.Fatal(err)
	}
	b, err := openBrowser(t.Context(), server)
	if err != nil {
		t.Fatal(err)
	}
	defer b.close()
	const all = `[{id: 1, title: 'One', hasQuery: true}, {id: 2, title: 'Two', hasQuery: true}]`
	if err := chromedp.Do(b.ctx, chromedp.Navigate(s.URL+"/d/x")); err != nil {
		t.Fatal(err)
	}
	if _, err := chromedp.Run(b.ctx, chromedp.Poll[bool](
		"window.dashboardWatch.state("+all+").startsWith('no data in Two;')")); err != nil {
		t.Fatal(err)
	}
	for range 5 { // as often as a complete dashboard needs
		if ready, err := chromedp.Run(b.ctx,
			chromedp.Evaluate[bool]("window.dashboardWatch.outcome("+all+") !== null")); err != nil || ready {
			t.Errorf("the dashboard is ready without the data of a panel: %v, %v", ready, err)
		}
	}
}

func TestLongFailedQueriesAreReported(t *testing.T) {
	s := newServer(t)
	s.failures = map[string]string{"POST /api/ds/query": "no luck"}
	requireProblems(t, s, "500 no luck")
}
