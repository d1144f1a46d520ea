package config_test

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
)

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func randomText(random *rand.Rand) string {
	text := "x"
	for range random.IntN(12) {
		text += string(pick(random, []rune(`ab7ü😀 &#/@'%=?:;,\+"[]{}*`)...))
	}
	return text
}

// saved returns a text as one of several editors would save it.
func saved(random *rand.Rand, text string) string {
	text = strings.ReplaceAll(text+pick(random, "", "\n"), "\n", pick(random, "\n", "\r\n"))
	order := pick[binary.ByteOrder](random, binary.LittleEndian, binary.BigEndian)
	wide, _ := binary.Append(nil, order, utf16.Encode([]rune("\ufeff"+text)))
	return pick(random, text, "\ufeff"+text, string(wide))
}

// pasted returns a value as it comes from an env file or a document.
func pasted(random *rand.Rand, value string) string {
	if quotes := pick(random, [2]string{}, [2]string{`"`, `"`}, [2]string{"'", "'"},
		[2]string{"“", "”"}); !strings.Contains(value, quotes[0]) {
		value = quotes[0] + value + quotes[1]
	}
	return pick(random, "", " ", "\u200b", "\ufeff") + value + pick(random, "", "\r", "\u00a0", "\n")
}

func TestEachFormOfAConnectionStringSelectsTheSameDatabase(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	quote := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	for range 150 {
		port, database, password := 1+random.IntN(65535), randomText(random), randomText(random)
		dsn := pasted(random, pick(random,
			fmt.Sprintf("%s://mon:%s@db.invalid:%d/%s?schema=public",
				pick(random, "postgres", "postgresql", "PostgreSQL", "postgresql+asyncpg"),
				escape(password), port, escape(database)),
			fmt.Sprintf("host=db.invalid port = %d\ndbname='%s' password='%s'", port, quote(database), quote(password))))
		for _, name := range []string{"DSN", "DSN_FILE", "PASSWORD_FILE", "PASSWORD_COMMAND"} {
			t.Setenv("LEADER_EXPORTER_"+name, "")
		}
		if random.IntN(2) == 0 {
			t.Setenv("LEADER_EXPORTER_DSN", dsn)
		} else {
			t.Setenv("LEADER_EXPORTER_DSN_FILE", pasted(random, write(t, saved(random, dsn))))
		}
		if way := pick(random, "", "FILE", "FILE", "COMMAND"); way != "" {
			password = randomText(random)
			value := map[string]string{"COMMAND": "cat "}[way] + write(t, saved(random, password))
			t.Setenv("LEADER_EXPORTER_PASSWORD_"+way, pasted(random, value))
		}
		source, err := config.FromEnvironment()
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
		dsn := pick(random, "", `"`, "`", "(", "psql ", "POOL_URL=", "db.url = ", "dbname=", randomText(random)) +
			pick(random, "", "postgres://", "postgres:/", "postgres//", "//", "jdbc:postgresql://", "pgsql://") +
			pick(random, "", "mon@", "mon:S3CRET@") + pick(random, "pooler", "db.invalid", "127.0.0.1:5433") + "/app" +
			pick(random, "", "?schema=public", "?sslmode=disable&pool_max_conns=2") + pick(random, "", `"`, ";")
		if strings.HasPrefix(dsn, "dbname=") && !strings.Contains(dsn, "://") {
			continue // a possible name of a database
		}
		c, err := config.Source{DSN: dsn}.ConnConfig()
		if err == nil && c.Host == "default.invalid" || err != nil && strings.Contains(err.Error(), "S3CRET") {
			t.Fatalf("%s selects the default server or shows the password: %v", dsn, err)
		}
	}
}

func TestAmbiguousConnectionStringIsRefusedWithItsCause(t *testing.T) {
	for dsn, want := range map[string]string{
		"u:S3CRET@127.0.0.1:5433/app?schema=public":   "the scheme is missing",
		`"postgres://u:S3CRET@h.invalid/a?b=c`:        "remove the quotes",
		`export URL="postgres://u:S3CRET@h/app"`:      "before postgres://, and any quotes",
		"postgres://u:S3CRET@h/app?options=-c a=b":    "a space (%20) or = (%3D)",
		"psql 'postgres://u:S3CRET@h/app'":            "remove the text before",
		"postgres://u:S3CRET@h/app\nstaging":          "in one line",
		"# staging\npostgres://u:S3CRET@h/app":        "remove the comment",
		"$(DATABASE_URL)":                             "name of a variable",
		`""`:                                          "is empty",
		"password= host=h dbname=app":                 "a key has no value",
		"host=h;i dbname=app":                         "the host contains",
		`host="h"`:                                    "the host contains",
		"db.host=h\ndb.name=app":                      "settings of another program",
		"user=u dbname=postgres://u:S3CRET@h/app":     "is a URL",
		"host=h sslrootcert=" + write(t, "\ufeffabc"): "byte order mark",
		"host=h sslrootcert=/none/ca.crt":             "sslrootcert: " + openError("/none/ca.crt"),
		"host=h sslrootcert=S3CRET":                   "sslrootcert: cannot read the file",
		"host=h sslcert=/none/a sslkey=/none/b":       "sslkey: " + openError("/none/b"),
		strings.Repeat("host=h ", 10_000):             "limit of 64 KiB",
	} {
		_, err := config.Source{DSN: dsn}.ConnConfig()
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "S3CRET") {
			t.Errorf("%.80q: %v; want %s", dsn, err, want)
		}
	}
}

func TestQuotesStayInAPassword(t *testing.T) {
	source := config.Source{DSN: "host=h", PasswordFile: config.File{Path: write(t, "\"p\xe4ss\"\n")}}
	c, err := source.ConnConfig()
	if err != nil || c.Password != "\"p\xe4ss\"" || !strings.Contains(fmt.Sprint(source.Warnings()), "quotes") {
		t.Errorf("%v, warnings %q; want the password as it is, and a warning", err, source.Warnings())
	}
}
