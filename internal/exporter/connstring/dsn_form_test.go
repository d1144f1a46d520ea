package connstring_test

import (
	"fmt"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
)

// pasted returns a value as it comes from an env file or a document.
func pasted(random *rand.Rand, value string) string {
	if quotes := userinput.Pick(random, [2]string{}, [2]string{`"`, `"`}, [2]string{"'", "'"},
		[2]string{"“", "”"}); !strings.Contains(value, quotes[0]) {
		value = quotes[0] + value + quotes[1]
	}
	return userinput.Pick(random, "", " ", "\u200b", "\ufeff") + value + userinput.Pick(random, "", "\r", "\u00a0", "\n")
}

func TestEachFormOfAConnectionStringSelectsTheSameDatabase(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	quote := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	for range 150 {
		port, database, password := 1+random.IntN(65535), userinput.Text(random), userinput.Text(random)
		dsn := pasted(random, userinput.Pick(random,
			fmt.Sprintf("%s://mon:%s@db.invalid:%d/%s?schema=public",
				userinput.Pick(random, "postgres", "postgresql", "PostgreSQL", "postgresql+asyncpg"),
				escape(password), port, escape(database)),
			fmt.Sprintf("host=db.invalid port = %d\ndbname='%s' password='%s'", port, quote(database), quote(password))))
		for _, name := range []string{"DSN", "DSN_FILE", "PASSWORD_FILE", "PASSWORD_COMMAND"} {
			t.Setenv("LEADER_EXPORTER_"+name, "")
		}
		if random.IntN(2) == 0 {
			t.Setenv("LEADER_EXPORTER_DSN", dsn)
		} else {
			t.Setenv("LEADER_EXPORTER_DSN_FILE", pasted(random, userinput.File(t, userinput.Saved(random, dsn))))
		}
		if way := userinput.Pick(random, "", "FILE", "FILE", "COMMAND"); way != "" {
			password = userinput.Text(random)
			value := map[string]string{"COMMAND": "cat "}[way] + userinput.File(t, userinput.Saved(random, password))
			t.Setenv("LEADER_EXPORTER_PASSWORD_"+way, pasted(random, value))
		}
		source, err := connstring.FromEnvironment()
		if err != nil {
			t.Fatalf("%q: %v", dsn, err)
		}
		c, err := source.Connector(t.Context())()
		if err != nil {
			t.Fatalf("%q: %v", dsn, err)
		}
		if diff := cmp.Diff([]any{"db.invalid", port, database, password},
			[]any{c.Host, int(c.Port), c.Database, c.Password}); diff != "" {
			t.Fatalf("%q (-want +got):\n%s", dsn, diff)
		}
	}
}

func TestDamagedURLNeverSelectsTheDefaultServer(t *testing.T) {
	t.Setenv("PGHOST", "default.invalid")
	random := rand.New(rand.NewPCG(5, 6))
	for range 2000 {
		dsn := userinput.Pick(random, "", `"`, "`", "(", "psql ", "POOL_URL=", "db.url = ", "dbname=",
			userinput.Text(random)) +
			userinput.Pick(random, "", "postgres://", "postgres:/", "postgres//", "//", "jdbc:postgresql://", "pgsql://") +
			userinput.Pick(random, "", "mon@", "mon:S3CRET@") +
			userinput.Pick(random, "pooler", "db.invalid", "127.0.0.1:5433") + "/app" +
			userinput.Pick(random, "", "?schema=public", "?sslmode=disable&pool_max_conns=2") +
			userinput.Pick(random, "", `"`, ";")
		if strings.HasPrefix(dsn, "dbname=") && !strings.Contains(dsn, "://") {
			continue // a possible name of a database
		}
		c, err := connstring.Source{DSN: dsn}.ConnConfig()
		if err == nil && c.Host == "default.invalid" || err != nil && strings.Contains(err.Error(), "S3CRET") {
			t.Fatalf("%s selects the default server or shows the password: %v", dsn, err)
		}
	}
}

func TestAmbiguousConnectionStringIsRefusedWithItsCause(t *testing.T) {
	for dsn, want := range map[string]string{
		"u:S3CRET@127.0.0.1:5433/app?schema=public":            "the scheme is missing",
		`"postgres://u:S3CRET@h.invalid/a?b=c`:                 "remove the quotes",
		`export URL="postgres://u:S3CRET@h/app"`:               "before postgres://, and any quotes",
		"postgres://u:S3CRET@h/app?options=-c a=b":             "a space (%20) or = (%3D)",
		"psql 'postgres://u:S3CRET@h/app'":                     "remove the text before",
		"postgres://u:S3CRET@h/app\nstaging":                   "in one line",
		"# staging\npostgres://u:S3CRET@h/app":                 "remove the comment",
		"$(DATABASE_URL)":                                      "name of a variable",
		`""`:                                                   "is empty",
		"password= host=h dbname=app":                          "a key has no value",
		"host=h;i dbname=app":                                  "the host contains",
		`host="h"`:                                             "the host contains",
		"db.host=h\ndb.name=app":                               "settings of another program",
		"user=u dbname=postgres://u:S3CRET@h/app":              "is a URL",
		"host=h sslrootcert=" + userinput.File(t, "\ufeffabc"): "byte order mark",
		"host=h sslrootcert=/none/ca.crt":                      "sslrootcert: " + userinput.OpenError("/none/ca.crt"),
		"host=h sslrootcert=S3CRET":                            "sslrootcert: cannot read the file",
		"host=h sslcert=/none/a sslkey=/none/b":                "sslkey: " + userinput.OpenError("/none/b"),
		strings.Repeat("host=h ", 10_000):                      "limit of 64 KiB",
	} {
		_, err := connstring.Source{DSN: dsn}.ConnConfig()
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "S3CRET") {
			t.Errorf("%.80q: %v; want %s", dsn, err, want)
		}
	}
}

func TestQuotesStayInAPassword(t *testing.T) {
	source := connstring.Source{DSN: "host=h", PasswordFile: connstring.File{Path: userinput.File(t, "\"p\xe4ss\"\n")}}
	c, err := source.ConnConfig()
	if err != nil || c.Password != "\"p\xe4ss\"" || !strings.Contains(fmt.Sprint(source.Warnings()), "quotes") {
		t.Errorf("%v, warnings %q; want the password as it is, and a warning", err, source.Warnings())
	}
}
