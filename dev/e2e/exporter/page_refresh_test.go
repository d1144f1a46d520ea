package exporter_test

import (
	"fmt"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// awaitRefresh waits until the page has refreshed itself.
func (b *browser) awaitRefresh(t *testing.T) {
	t.Helper()
	const asOf = `document.querySelector("#live time").dateTime`
	before := eval[string](t, b, asOf)
	pgtest.Eventually(t, patience, "the page refreshes itself", func() (bool, string) {
		return eval[string](t, b, asOf) != before, before
	})
}

// selectText selects a part of an element's first text, as a reader does with the mouse.
func (b *browser) selectText(t *testing.T, selector, part string) {
	t.Helper()
	got := eval[string](t, b, fmt.Sprintf(`((text, part) => {
		const start = text.data.indexOf(part);
		getSelection().setBaseAndExtent(text, start, text, start + part.length);
		return String(getSelection());
	})(document.querySelector(%q).firstChild, %q)`, selector, part))
	if got != part {
		t.Fatalf("selected %q, want %q", got, part)
	}
}

func TestStatusPageKeepsSelectionFocusAndScrollPosition(t *testing.T) {
	db := pgtest.Database(t)
	holder := db.Connect(t)
	pid := fmt.Sprint(holder.PgConn().PID())
	run := func(sql string) {
		t.Helper()
		if _, err := holder.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	run("SET application_name = api; SELECT pg_advisory_lock(1), pg_advisory_lock(2)")

	// With faster polls, a pause of a busy machine would make the locks unknown, and so remove the selected text.
	e := startExporter(t, "--poll.interval=2s", "--config.file="+newFile(t, fmt.Sprintf(
		`targets: [{name: prod, dsn: '%s', labels: {deployment: shop}, locks: [
			{name: first, key: "1", check_interval: none}, {name: second, key: "2", check_interval: none}]}]`, db.DSN)))
	b := startBrowser(t)
	b.resize(t, 280)
	b.open(t, e.url+"/")
	b.awaitText(t, "h1", "Each election has a leader")
	b.awaitText(t, ".lock + .lock .holders summary", "Who held the lock")

	eval[bool](t, b, `(() => {
		window.list = document.querySelector(".lock + .lock .holders");
		list.open = true;
		list.querySelector("summary").focus();
		scrollTo(0, 20);
		return true;
	})()`)
	requireKept := func(after, selected string) {
		t.Helper()
		got := eval[string](t, b, `[getSelection(), list.contains(document.activeElement),
			list.closest("section").innerText.includes("lock second"), scrollY].join()`)
		if want := selected + ",true,true,20"; got != want {
			t.Fatalf("after %s, selection, focus and scroll positions are %q, want %q", after, got, want)
		}
	}

	run("SELECT pg_advisory_unlock(1)")
	b.awaitText(t, "h1", "shop: no leader, lock first")
	b.selectText(t, "h1", "no leader")
	b.awaitRefresh(t)
	requireKept("a refresh", "no leader")

	run("SELECT pg_advisory_unlock(2)")
	b.awaitText(t, "h1", "(and 1 more)")
	requireKept("a change in the same sentence", "no leader")

	b.selectText(t, "[open] td:nth-child(2)", pid)
	run("SELECT pg_advisory_lock(1)")
	b.awaitText(t, "nav + .lock.bad .name", "second")
	b.awaitText(t, ".lock.good .name", "first")
	requireKept("the lock has moved to the top", pid)
	if eval[bool](t, b, `document.querySelector(".lock.bad dl") !== null`) {
		t.Error("the free lock still shows a holder")
	}

	holder = db.Connect(t)
	run("SET application_name = api; SELECT pg_advisory_lock(2)")
	b.awaitText(t, "[open] td:nth-child(2)", fmt.Sprint(holder.PgConn().PID()))
	requireKept("a new row above the selection", pid)

	// Nobody must copy half of a value that has changed.
	eval[bool](t, b, `(() => {
		const text = document.querySelector("#live time").firstChild;
		getSelection().setBaseAndExtent(text, "2006-01-02 ".length, text, "2006-01-02 15:04:05".length);
		return true;
	})()`)
	b.awaitRefresh(t)
	requireKept("a change of the selected time", "")
}

func TestStatusPageKeepsTheCardInViewWhenItMoves(t *testing.T) {
	db := pgtest.Database(t)
	holder := db.Connect(t)
	_, err := holder.Exec(t.Context(), "SELECT pg_advisory_lock(n) FROM generate_series(1, 9) AS n")
	must(t, err)

	var locks string
	for key := range 9 {
		locks += fmt.Sprintf(`{name: n%d, key: "%[1]d", check_interval: none}, `, key+1)
	}
	e := startExporter(t, "--poll.interval=2s",
		"--config.file="+newFile(t, fmt.Sprintf(`targets: [{name: prod, dsn: '%s', locks: [%s]}]`, db.DSN, locks)))
	b := startBrowser(t)
	b.resize(t, 360)
	b.open(t, e.url+"/")
	b.awaitText(t, "h1", "Each election has a leader")

	// The reader has the fifth card in a window that shows little else.
	eval[bool](t, b, `(() => {
		document.styleSheets[0].insertRule("section { min-height: 800px }");
		window.card = document.querySelectorAll("section")[4];
		scrollBy(0, card.getBoundingClientRect().top - 50);
		return true;
	})()`)

	_, err = holder.Exec(t.Context(), "SELECT pg_advisory_unlock(5)")
	must(t, err)
	b.awaitText(t, "nav + .lock.bad .name", "n5")
	if top := eval[float64](t, b, `card.getBoundingClientRect().top`); top < 0 || top > 100 {
		t.Errorf("the card was at 50 pixels, and is at %v", top)
	}
}
