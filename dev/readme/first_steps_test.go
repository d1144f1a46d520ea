package readme

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// An operator pastes all blocks of the usual steps into one shell, beside a service that takes its own lock.
func TestUsualStepsOfInstallShowTheLeader(t *testing.T) {
	t.Parallel()
	const lead = "SET application_name = 'python-1'; SELECT pg_advisory_lock(42)"
	db := pgtest.Database(t)
	if _, err := db.Connect(t).Exec(t.Context(), lead); err != nil {
		t.Fatal(err)
	}

	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}

	steps := section(t, "### 1. Build it", "### A service that takes the lock itself")
	role := db.Name + "_exporter"
	create := replace(t, blocksOf(steps, "sql")[0], "leader-exporter", role)
	if _, err := db.Connect(t).Exec(t.Context(), create); err != nil {
		t.Fatal(err)
	}

	script := onTestServer(t, strings.Join(blocksOf(steps, "sh"), ""), db)
	script = replace(t, script, "//leader-exporter:", "//"+role+":")
	script = replace(t, script, `--history.path="$HOME`, `--history.path="`+t.TempDir())
	env := append(os.Environ(), "GOFLAGS=-trimpath", "CGO_ENABLED=0", "GOBIN="+t.TempDir(),
		"LEADER_EXPORTER_WEB_LISTEN_ADDRESS="+address)
	exporter := startTerminal(t, root, env, script)

	exporter.await(t, strings.TrimSpace(manual.Block(t, "sh", "export LEADER_EXPORTER_KEY=42 LEADER_EXPORTER_CHECK")))
	awaitMetric(t, address,
		`leader_lock_held{datname="`+db.Name+`",election="",lock="background-leader",target="default"} 1`)
	exporter.pressCtrlC(t)
}

// The tutorial's program runs with a plain role that has only what the usual steps give it, and so does the exporter.
func TestUsualStepsBeforeDeployingRunAndShowAJob(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	service, exporter := db.Name+"_service", db.Name+"_exporter"
	roles := strings.NewReplacer("TO plexsphere", "TO "+service, `"leader-exporter"`, exporter)
	execute := func(sql string) {
		t.Helper()
		if _, err := admin.Exec(t.Context(), roles.Replace(sql)); err != nil {
			t.Fatal(err)
		}
	}

	execute("CREATE USER " + service + " PASSWORD 'secret'; REVOKE ALL ON SCHEMA public FROM PUBLIC")
	execute("CREATE TABLE invoices (due timestamptz, since timestamptz, until timestamptz)")
	execute("GRANT SELECT, INSERT ON invoices TO plexsphere")
	execute(manual.Block(t, "sql", "CREATE ROLE"))

	steps := section(t, "## 1. Grant the privileges", "## The pool")
	grants, commands := blocksOf(steps, "sql"), blocksOf(steps, "sh")
	execute(grants[0])

	program := replace(t, manual.Block(t, "go", "writing the invoice"), "0 3 * * *", "@every 1s")
	path := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(path, []byte(program), 0o644); err != nil {
		t.Fatal(err)
	}

	settings := replace(t, onTestServer(t, commands[0], db), "//plexsphere:", "//"+service+":")
	replica := startTerminal(t, root, append(os.Environ(), "ADDRESS=localhost:0"), settings+"go run "+path)
	pgtest.Eventually(t, maxWait, "an invoice", func() (bool, string) {
		return admin.QueryRow(t.Context(), `SELECT FROM invoices`).Scan() == nil, replica.output.String()
	})

	execute(blocksOf(section(t, "### 2. Create a database role", "### 3. "), "sql")[1])
	dsn := replace(t, db.DSN, "postgres@", exporter+":change%20me@")
	shown := shellIn(t, root, withCommands(t, "LEADER_EXPORTER_DSN="+dsn), commands[1])
	if !strings.Contains(shown, " held ") || !strings.Contains(shown, "invoices") {
		t.Errorf("want the leader and its job:\n%s", shown)
	}

	replica.pressCtrlC(t)
}

// The tutorial's test runs this command, but does not read it from the list in which Install shows it.
func TestInstallAddsTheLibraryAsTheTutorialDoes(t *testing.T) {
	shown := blocksOf(section(t, "## The library\n", "## Other setups"), "sh")[0]
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }

	if tutorial := manual.Block(t, "sh", "go mod init"); !strings.HasSuffix(words(tutorial), words(shown)) {
		t.Errorf("Install shows\n%s\nbut the tutorial shows\n%s", shown, tutorial)
	}
}

// section returns the text of the manual between two headings of one page.
func section(t *testing.T, first, next string) string {
	t.Helper()
	name, page := manual.Page(t, "\n"+first)
	_, rest, _ := strings.Cut(page, "\n"+first)

	text, _, found := strings.Cut(rest, "\n"+next)
	if !found {
		t.Fatalf("%s has no %q after %q", name, next, first)
	}
	return text
}

// blocksOf returns the code blocks of the text that are in that language, in their order.
func blocksOf(text, language string) (blocks []string) {
	for _, match := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

// onTestServer points the manual's connection string to the database, which has no TLS.
func onTestServer(t *testing.T, script string, db *pgtest.DB) string {
	t.Helper()
	_, server, _ := strings.Cut(db.DSN, "@")

	return replace(t, script, "db.example.com/app?sslmode=verify-full", server)
}
