package exporter_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

const (
	green, lightGreen = "rgb(17, 99, 41)", "rgb(86, 211, 100)"
	red, lightRed     = "rgb(164, 14, 38)", "rgb(255, 123, 114)"
	amber, lightAmber = "rgb(125, 78, 0)", "rgb(227, 179, 65)"
)

// answerColour returns the colour of the answer.
func answerColour(t *testing.T, b *browser) string {
	t.Helper()
	return eval[string](t, b, `getComputedStyle(document.querySelector(".answer strong")).color`)
}

// largestText finds the texts with the largest font on the page.
const largestText = `(() => {
	let largest = 0, texts = [];
	const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
	while (walker.nextNode()) {
		const text = walker.currentNode.textContent, parent = walker.currentNode.parentElement;
		const size = parseFloat(getComputedStyle(parent).fontSize);
		if (text.trim() === "" || !parent.checkVisibility() || size < largest) continue;
		if (size > largest) texts = [];
		largest = size;
		texts.push(text);
	}
	return texts.join("");
})()`

// requireState waits until the answer on the page matches the pattern. It requires that the answer is the largest text,
// that it has the colour for light and dark mode, and that the page fits on a phone. It saves a picture for the
// documentation.
func (b *browser) requireState(t *testing.T, name, pattern, light, dark string) {
	t.Helper()
	answer, url := regexp.MustCompile(pattern), eval[string](t, b, `location.href`)
	pgtest.Eventually(t, patience, pattern, func() (bool, string) {
		b.open(t, url)
		eval[bool](t, b, `(window.fetch = () => new Promise(() => {})) !== null`) // the page must not change from now on
		text := eval[string](t, b, `document.querySelector(".answer").innerText`)
		return answer.MatchString(text), text
	})
	for _, mode := range []struct{ scheme, colour string }{{"dark", dark}, {"light", light}} {
		b.prefer(t, mode.scheme)
		b.resize(t, 390)
		if width := eval[int](t, b, `document.documentElement.scrollWidth`); width > 390 {
			t.Errorf("%s: the page is %d pixels wide on a phone with 390", name, width)
		}
		if text := eval[string](t, b, largestText); !answer.MatchString(text) {
			t.Errorf("%s: the largest text is %q, want the answer %s", name, text, pattern)
		}
		if colour := answerColour(t, b); colour != mode.colour {
			t.Errorf("%s: in %s mode the answer has the colour %s, want %s", name, mode.scheme, colour, mode.colour)
		}
	}
	b.resize(t, 720)
	b.shoot(t, ".lock", "status-"+name+".png")
	b.open(t, url)
}

// agedHistory writes a history file in which the leader of database shop leads since three days, and another one led
// before. So the pictures of the documentation show a service that has run for a while.
func agedHistory(t *testing.T, admin *pgx.Conn) (path string) {
	t.Helper()
	const sql = `SELECT json_build_object('target', 'prod', 'datname', 'shop', 'lock', 'background-leader',
			'key', '1886156915/1', 'pid', pid + before, 'visible', true, 'usename', usename,
			'application_name', CASE before WHEN 0 THEN application_name ELSE 'shop-api/api-5c44-kq8' END,
			'client_addr', client_addr, 'backend_start', backend_start,
			'started_after', now() - interval '1 s' - (before + 1) * interval '75 h',
			'start', now() - (before + 1) * interval '75 h',
			'last_seen', now() - before * interval '75 h',
			'system_identifier', (SELECT system_identifier::text FROM pg_control_system()),
			'server_start', pg_postmaster_start_time())::text
		FROM pg_locks JOIN pg_stat_activity USING (pid), generate_series(0, 1) AS before
		WHERE locktype = 'advisory' AND objid = 1 AND objsubid = 2 ORDER BY before`
	rows, _ := admin.Query(t.Context(), sql)
	lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(lines) != 2 {
		t.Fatal(lines, err)
	}
	return newFile(t, strings.Join(lines, "\n")+"\n")
}

// Each state has its own colour and words. "make pictures" runs this test to make the pictures of the documentation.
func TestStatusPageInEachState(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	for _, sql := range []string{"CREATE DATABASE shop", "CREATE ROLE leader_exporter LOGIN IN ROLE pg_read_all_stats"} {
		if err := server.Exec(t.Context(), "postgres", sql); err != nil {
			t.Fatal(err)
		}
	}
	db := &pgtest.DB{Name: "shop", DSN: server.DSN("shop"), Server: server}
	admin := db.Connect(t)
	elector, stopReplica := startReplica(t, db, "api-7d9f-x2x")
	leads := func() (bool, string) { return elector.IsLeader(), "" }
	pgtest.Eventually(t, patience, "the replica leads", leads)

	dsn := strings.Replace(db.DSN, "postgres@", "leader_exporter@", 1)
	// With faster polls, a pause of a busy machine would count as unknown time and cut the gap in two.
	history := "--history.path=" + agedHistory(t, admin)
	e := startExporter(t, history, "--config.file="+newFile(t, fmt.Sprintf(
		`targets: [{name: prod, dsn: '%s', labels: {deployment: shop-prod}, locks: [
			{name: background-leader, key: plxs/1, expected_application_names: [shop-api]}]}]`, dsn)))
	b := startBrowser(t)
	b.open(t, e.url+"/")
	const nobody = `^No leader for ([2-9]|\d\d|1 minute)`
	b.requireState(t, "healthy", "^shop-api/api-7d9f-x2x leads, for 3 days$", green, lightGreen)
	b.awaitText(t, ".lock .name", "Deployment shop-prod")

	stopReplica()
	b.requireState(t, "nobody-leads", nobody, red, lightRed)
	b.awaitText(t, ".last", "Last leader: shop-api/api-7d9f-x2x")

	psql := hold(t, db.DSN+"&application_name=psql")
	b.awaitText(t, ".why", "psql holds the lock, but is not a replica")
	b.requireState(t, "unexpected-holder", nobody, red, lightRed)
	b.awaitText(t, ".last", "Last leader: shop-api/api-7d9f-x2x")

	// The watcher keeps a gap only if it is longer than a handover.
	pgtest.Eventually(t, patience, "the gap has lasted 7 seconds", func() (bool, string) {
		text := eval[string](t, b, `document.querySelector(".gaps").innerText`)
		return regexp.MustCompile(`^Gap of at least (([7-9]|\d\d) seconds|\d+ minute)`).MatchString(text), text
	})
	if err := psql.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	elector, _ = startReplica(t, db, "api-7d9f-m4p")
	b.awaitText(t, ".answer", "api-7d9f-m4p leads")
	b.awaitText(t, ".gaps", "psql held the lock, but is not a replica")
	b.resize(t, 390)
	if width := eval[float64](t, b, `document.querySelector(".marks .gap").getBoundingClientRect().width`); width < 2 {
		t.Errorf("on a phone, the gap is %.1f pixels wide, want at least 2", width)
	}
	const colours = `[...document.querySelectorAll(".legend span")].map(
		(key) => getComputedStyle(key, "::before").backgroundColor)`
	got := eval[[]string](t, b, colours)
	if len(got) < 3 || len(slices.Compact(slices.Sorted(slices.Values(got)))) != len(got) {
		t.Errorf("the legend has the colours %q, want another for each kind", got)
	}
	for _, sql := range []string{
		"ALTER ROLE leader_exporter NOLOGIN",
		"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'leader_exporter'",
	} {
		if _, err := admin.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	b.awaitText(t, ".why", "SQLSTATE 28000") // invalid_authorization_specification
	b.requireState(t, "unknown", "^Unknown who leads, for ", amber, lightAmber)
	b.awaitText(t, ".last", "Last leader: shop-api/api-7d9f-m4p")
}

// A role without rights sees that a session holds the lock, but not what it does.
func TestStatusPageOfAPlainRole(t *testing.T) {
	db := pgtest.Database(t)
	role := db.Name + "_plain"
	if err := db.Server.Exec(t.Context(), db.Name, "CREATE ROLE "+role+" LOGIN"); err != nil {
		t.Fatal(err)
	}
	t.Setenv("LEADER_EXPORTER_DSN", strings.Replace(db.DSN, "postgres@", role+"@", 1))
	hold(t, db.DSN+"&application_name=report")
	e := startExporter(t)
	e.awaitBody(t, "/api/v1/locks", "report")
	b := startBrowser(t)
	b.open(t, e.url+"/")
	b.requireState(t, "unverified", "^Unverified: report holds the lock, for at least ", amber, lightAmber)
	b.awaitText(t, ".advice", "Grant pg_read_all_stats")
	if bars := eval[int](t, b, `document.querySelectorAll("rect.term").length`); bars != 0 {
		t.Errorf("the timeline has %d green bars", bars)
	}

	if err := db.Server.Exec(t.Context(), db.Name, "GRANT pg_read_all_stats TO "+role); err != nil {
		t.Fatal(err)
	}
	b.awaitText(t, ".lock:not(.unsure)", "report")
}
