package exporter_test

import (
	"context"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// The page updates itself, keeps open lists open, and works without JavaScript. When the exporter stops, an open page
// says that it is out of date, and loses its colour. It violates none of its own security rules.
func TestStatusPageInABrowser(t *testing.T) {
	db := pgtest.Database(t)
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	ctx, stopExporter := context.WithCancel(context.Background())
	defer stopExporter()
	e := startExporterUntil(t, ctx)
	b := startBrowser(t)

	b.open(t, e.url+"/")
	b.awaitText(t, "#live", "No leader")
	eval[bool](t, b, `window.notLoadedAgain = true`)
	holder := db.Connect(t)
	takeLock := func(name string) {
		t.Helper()
		const lock = "SELECT set_config('application_name', $1, false), pg_try_advisory_lock(1886156915, 1)"
		if _, err := holder.Exec(t.Context(), lock, name); err != nil {
			t.Fatal(err)
		}
	}
	takeLock("api-1")
	b.awaitText(t, ".answer", "api-1 leads")
	eval[bool](t, b, `document.querySelector(".holders summary").click() ?? true`)
	if _, err := holder.Exec(t.Context(), "SELECT pg_advisory_unlock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
	b.awaitText(t, ".last", "Last leader: api-1")
	takeLock("api-2")
	b.awaitText(t, ".answer", "api-2 leads")

	if !eval[bool](t, b, `window.notLoadedAgain === true`) {
		t.Error("the page was loaded again")
	}
	if !eval[bool](t, b, `document.querySelector("details").open`) {
		t.Error("the list of terms was closed")
	}
	if marks := eval[int](t, b, `document.querySelectorAll(".marks .handover").length`); marks != 1 {
		t.Errorf("%d handovers on the timeline, want 1", marks)
	}
	b.allowScripts(t, false)
	b.open(t, e.url+"/")
	b.awaitText(t, ".answer", "api-2 leads")
	if got := eval[string](t, b, `document.querySelector("meta[http-equiv=refresh]").content`); got != "10" {
		t.Errorf("without JavaScript the page refreshes after %q s, want 10", got)
	}
	b.allowScripts(t, true)
	b.open(t, e.url+"/")
	b.awaitRefresh(t)
	b.mu.Lock()
	if len(b.console) != 0 {
		t.Errorf("the browser complains: %q", b.console)
	}
	b.mu.Unlock()
	stopExporter()
	b.awaitText(t, "#connection", "The exporter does not answer. This page is out of date")
	if title := eval[string](t, b, `document.title`); title != "Out of date" {
		t.Errorf("title %q", title)
	}
	if colour := answerColour(t, b); colour != "rgb(87, 96, 106)" {
		t.Errorf("the answer still has the colour %s", colour)
	}
	axis := eval[string](t, b, `document.querySelector(".axis").innerText`)
	if got := b.colours(t); got != "" || strings.Contains(axis, "now") {
		t.Errorf("the old page still has the colours %q, or its timeline ends now", got)
	}
}
