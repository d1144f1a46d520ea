package exporter_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/schedule"
)

// colours returns which of green, amber and red the cards have in their borders, texts and timelines.
func (b *browser) colours(t *testing.T) string {
	t.Helper()
	const lightTerm = "rgb(111, 191, 131)"
	all := eval[string](t, b, `[...document.querySelectorAll(".lock, .lock *")].map((element) => {
		const style = getComputedStyle(element);
		return [style.color, style.borderLeftColor, style.fill, style.stroke];
	}).join()`)

	var found []string
	for _, colour := range [][2]string{{green, "green"}, {lightTerm, "past green"}, {amber, "amber"}, {red, "red"}} {
		if strings.Contains(all, colour[0]) {
			found = append(found, colour[1])
		}
	}
	return strings.Join(found, ", ")
}

// cardsAndTitle describes the page: its title, and the colour, the deployment and the jobs of each card.
const cardsAndTitle = `[document.title, ...[...document.querySelectorAll(".lock")].map((card) => [
	getComputedStyle(card).borderLeftColor, card.querySelector(".name bdi")?.innerText,
	...[...card.querySelectorAll(".jobs tbody tr")].map((row) => row.querySelector("bdi").innerText + "=" + row.className),
].filter(Boolean).join(" "))].join(" | ")`

// requirePage waits until cardsAndTitle says this. It then requires that exactly the red and amber cards give a next
// step, and that the page fits a desktop and a phone. It saves a picture of each.
func (b *browser) requirePage(t *testing.T, name, want string) {
	t.Helper()
	names := strings.NewReplacer(green, "green", red, "red", amber, "amber", "rgb(208, 215, 222)", "grey")
	pgtest.Eventually(t, patience, want, func() (bool, string) {
		got := names.Replace(eval[string](t, b, cardsAndTitle))
		return got == want, got
	})

	alarms := len(regexp.MustCompile(`\| (red|amber)`).FindAllString(want, -1))
	if got := eval[int](t, b, `document.querySelectorAll(".advice").length`); got != alarms {
		t.Errorf("%s: %d cards give a next step, want %d", name, got, alarms)
	}

	eval[bool](t, b, `document.querySelectorAll("details").forEach((list) => { list.open = true; }) ?? true`)
	for _, width := range []int64{390, 1280} {
		b.resize(t, width)
		if !eval[bool](t, b, fitsAndNeedsNoMouse) {
			t.Errorf("%s: at %d pixels, the page is too wide, breaks a time, or has a tooltip", name, width)
		}
		b.shoot(t, "main", fmt.Sprintf("page-%s-%d.png", name, width))
	}
}

const fitsAndNeedsNoMouse = `document.documentElement.scrollWidth <= innerWidth &&
	!document.querySelector("main title, main [title]") &&
	[...document.querySelectorAll("td[data-label=From]")].every((cell) => innerWidth > 400 || cell.offsetHeight < 30)`

// command returns the command or the statement of the first next step.
func (b *browser) command(t *testing.T) string {
	t.Helper()
	b.awaitRefresh(t) // undoes what a picture has changed
	return eval[string](t, b, `document.querySelector(".advice code").innerText`)
}

// runCommand runs the command of the first next step in another directory, and returns its output.
func (b *browser) runCommand(t *testing.T, environment ...string) string {
	t.Helper()
	command := exec.Command("sh", "-c", b.command(t))
	command.Dir = t.TempDir()
	command.Env = append(append(os.Environ(), "PATH="+rig.Commands(t)), environment...)

	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", command, err, out)
	}
	return string(out)
}

func execute(t *testing.T, db *pgtest.DB, sql string) {
	t.Helper()
	if err := db.Server.Exec(t.Context(), db.Name, sql); err != nil {
		t.Fatal(err)
	}
}

// openPage starts an exporter with these targets, and opens its page.
func openPage(t *testing.T, targets string, args ...any) *browser {
	t.Helper()
	e := startExporter(t, "--config.file="+newFile(t, "targets: ["+fmt.Sprintf(targets, args...)+"]"))
	b := startBrowser(t)
	b.open(t, e.url+"/")
	return b
}

// Three services share a database and its tables. The exporter watches two of them.
func TestStatusPagePutsEachJobBelowItsOwnService(t *testing.T) {
	db := pgtest.Database(t)
	execute(t, db, schedule.TableSQL+";"+schedule.AttemptsSQL+`;
		INSERT INTO plexsphere_schedule SELECT key, name, '@daily', 'UTC', now() + interval '1 hour'
		FROM (VALUES ('1886156915/1', 'orders'), ('42', 'it''s $due'), ('43', 'mail')) AS jobs (key, name)`)
	_, stopShop := startReplica(t, db, "shop-1")
	billing := (&pgtest.DB{DSN: db.DSN + "&application_name=billing/v2.1"}).Connect(t)
	if _, err := billing.Exec(t.Context(), "SELECT pg_advisory_lock(42)"); err != nil {
		t.Fatal(err)
	}

	b := openPage(t, `{name: a, dsn: %[1]q, labels: {deployment: shop}},
		{name: b, dsn: %[1]q, labels: {deployment: billing}, locks: [{key: "42", check_interval: none}]}`, db.DSN)
	const (
		shop    = " | green shop orders=good"
		other   = " | grey mail=neutral"
		healthy = "Each election has a leader" + shop + " | green billing it's $due=good" + other
		failing = "billing: 1 job has a problem | red billing it's $due=bad" + shop + other
	)
	b.requirePage(t, "two-elections", healthy)
	b.awaitText(t, ".lock + .lock .answer", "billing/v2.1 leads")

	execute(t, db, `UPDATE plexsphere_schedule SET next_due = now() - interval '3 minutes' WHERE election = '42'`)
	b.requirePage(t, "late-job", "billing: 1 job is late | amber billing it's $due=unsure"+shop+other)

	execute(t, db, `INSERT INTO plexsphere_schedule_attempts (election, name, due, began, ended, failures, error, error_at)
		SELECT election, name, next_due, now(), now(), 3, 'no tax rate', now()
		FROM plexsphere_schedule WHERE election = '42'`)
	b.requirePage(t, "failing-job", failing)
	if out := b.runCommand(t); !strings.Contains(out, "no tax rate") || strings.Contains(out, "orders") {
		t.Errorf("want only billing's job, with its error:\n%s", out)
	}
	if strings.Contains(eval[string](t, b, `document.body.innerHTML`), "no tax rate") {
		t.Error("the page shows the error of a job")
	}

	execute(t, db, `DELETE FROM plexsphere_schedule_attempts;
		UPDATE plexsphere_schedule SET next_due = now() + interval '1 year' WHERE election = '42'`)
	b.awaitText(t, ".advice", "later than its schedule allows")
	b.runCommand(t, "LEADER_EXPORTER_DSN="+db.DSN)
	b.requirePage(t, "repaired-job", healthy)

	stopShop()
	b.requirePage(t, "jobs-without-leader",
		"shop: no leader | red shop orders=neutral | green billing it's $due=good"+other)
}

func TestStatusPageOfAPrimaryAndItsStandby(t *testing.T) {
	primary := pgtest.Cluster(t, pgserver.Options{})
	first := pgtest.On(t, primary)
	standby := pgtest.Standby(t, primary, pgserver.Options{})
	second := &pgtest.DB{Name: first.Name, DSN: standby.DSN(first.Name), Server: standby}
	_, stopFirst := startReplica(t, first, "shop-1")

	b := openPage(t, `{name: a, dsn: %q, labels: {deployment: shop}}, {name: b, dsn: %q, labels: {deployment: shop}}`,
		first.DSN, second.DSN)
	b.requirePage(t, "standby", "shop-api/shop-1 leads | green shop")
	b.awaitText(t, "#live", "Target b is a hot standby")

	if err := standby.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	b.requirePage(t, "beside-a-newer-primary", "shop: leader on an old primary | red shop")

	_, stopSecond := startReplica(t, second, "shop-2")
	b.requirePage(t, "two-leaders", "shop: 2 leaders | red shop")
	b.awaitText(t, ".why", "shop-api/shop-1 leads on target a, and shop-api/shop-2 leads on target b")

	stopFirst()
	b.requirePage(t, "two-primaries", "shop: several primaries | amber shop")

	if err := primary.Stop(pgserver.Immediate); err != nil {
		t.Fatal(err)
	}
	b.requirePage(t, "old-primary-down", "shop: cannot query target a | amber shop | green shop")
	b.awaitText(t, ".advice", "only as a standby")
	b.awaitText(t, ".good .holders", "shop-1")

	stopSecond()
	if err := errors.Join(standby.Stop(pgserver.Immediate), primary.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
	startReplica(t, first, "shop-3")
	b.requirePage(t, "old-primary", "shop: leader on an old primary (and 1 more) | red shop | amber shop")
}

// The card turns green after each statement that it shows.
func TestStatusPageSaysHowToEndAStranger(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"max_prepared_transactions": "1"}})
	db := pgtest.On(t, server)
	b := openPage(t, `{name: a, dsn: %q, labels: {deployment: shop}}`, db.DSN)
	b.requirePage(t, "never-led", "shop: no leader | red shop")

	class, object, _ := lockkey.BackgroundLeader().Columns()
	asPsql := func(sql string) {
		t.Helper()
		psql := (&pgtest.DB{DSN: db.DSN + "&application_name=psql"}).Connect(t)
		if _, err := psql.Exec(t.Context(), strings.ReplaceAll(sql, "KEY", fmt.Sprint(class, ", ", object))); err != nil {
			t.Fatal(err)
		}
	}

	asPsql("SELECT pg_advisory_lock(4711)")
	if out := b.runCommand(t); !strings.Contains(out, "4711") {
		t.Errorf("the command does not list the keys that are held:\n%s", out)
	}

	for name, stranger := range map[string]struct{ sql, reason string }{
		"psql":     {"SELECT pg_advisory_lock(KEY)", "is not a replica"},
		"shared":   {"SELECT pg_advisory_lock_shared(KEY)", "in shared mode"},
		"prepared": {"BEGIN; SELECT pg_advisory_xact_lock(KEY); PREPARE TRANSACTION 'it''s  <b>'", "prepared transaction"},
	} {
		asPsql(stranger.sql)
		_, stop := startReplica(t, db, "shop-1")
		b.awaitText(t, ".why", stranger.reason)
		b.requirePage(t, name, "shop: no leader | red shop")

		execute(t, db, b.command(t))
		b.requirePage(t, "after-"+name, "shop-api/shop-1 leads | green shop")
		stop()
	}
}

func TestStatusPageSaysWhatToDoAboutASilentHolder(t *testing.T) {
	db := pgtest.Database(t)
	holder := (&pgtest.DB{DSN: db.DSN + "&application_name=billing"}).Connect(t)
	if _, err := holder.Exec(t.Context(), "SELECT pg_advisory_lock(42)"); err != nil {
		t.Fatal(err)
	}
	const target = `{name: a, dsn: %q, labels: {deployment: billing}, locks: [{key: "42", %s}]}`

	b := openPage(t, target, db.DSN, "check_interval: 500ms")
	b.awaitText(t, ".why", "sent its last statement")
	b.requirePage(t, "frozen", "billing: no leader | red billing")
	if step := eval[string](t, b, `document.querySelector(".advice").innerText`); strings.Contains(step, "none") {
		t.Errorf("the step offers to switch off a check that the user has set: %s", step)
	}

	b.open(t, startExporter(t, "--config.file="+newFile(t,
		"check_interval: 100ms\ntargets: ["+fmt.Sprintf(target, db.DSN, "")+"]")).url+"/")
	b.requirePage(t, "silent", "billing: no leader | red billing")

	setting := regexp.MustCompile(`check_interval: \w+`).FindString(eval[string](t, b, `live.innerText`))
	openPage(t, target, db.DSN, setting).requirePage(t, "after-silent", "billing leads | green billing")

	execute(t, db, b.command(t))
	b.awaitText(t, ".why", "no session holds the lock")
}

func TestStatusPageOfAServerWithManyDatabases(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	startReplica(t, pgtest.On(t, server), "shop-1")
	lost := pgtest.On(t, server)
	_, stop := startReplica(t, lost, "shop-2")

	b := openPage(t, `{name: a, dsn: %q, labels: {deployment: shop}, locks: [{election: "", databases: ["*"]}]}`,
		server.DSN("postgres"))
	b.requirePage(t, "databases", "Each election has a leader | green shop | green shop")

	stop()
	b.requirePage(t, "one-database", "shop: no leader in database "+lost.Name+" | red shop | green shop")

	if err := server.Stop(pgserver.Immediate); err != nil {
		t.Fatal(err)
	}
	b.requirePage(t, "server-down", "shop: unknown who leads | amber shop")
	if text := eval[string](t, b, `live.textContent`); strings.Contains(text, "shop-api") {
		t.Errorf("the page names a leader of one of the databases:\n%s", text)
	}
}

func TestStatusPageSaysHowToCorrectTheExportersFile(t *testing.T) {
	db := pgtest.Database(t)
	const target = `{name: a, dsn: %q, labels: {deployment: shop}, locks: [{election: "", %s}]}`

	b := openPage(t, target, db.DSN, "databases: [misspelt]")
	b.awaitText(t, ".advice", "correct the name under databases")

	_, stop := startReplica(t, db, "shop-1")
	b = openPage(t, target, db.DSN, "expected_application_names: [other]")
	b.requirePage(t, "unexpected", "shop: unexpected leader | amber shop")
	name := regexp.MustCompile(`add (\S+) to`).FindStringSubmatch(eval[string](t, b, `live.innerText`))[1]

	// The name must also fit the next leader.
	stop()
	startReplica(t, db, "shop-2")
	b = openPage(t, target, db.DSN, "expected_application_names: ["+name+"]")
	b.requirePage(t, "expected", "shop-api/shop-2 leads | green shop")
}
