package connstring_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
)

// replicas is a connection string of replicas that use pgxpool.
const replicas = "postgres://app:secret@db.example/app?sslmode=verify-full&connect_timeout=5&application_name=api" +
	"&pool_max_conns=9&pool_min_conns=1&pool_min_idle_conns=1&pool_max_conn_lifetime=1h&pool_max_conn_lifetime_jitter=1m" +
	"&pool_max_conn_idle_time=5m&pool_health_check_period=30s&pool_ping_timeout=1s" +
	"&default_query_exec_mode=exec&statement_cache_capacity=9&description_cache_capacity=9" +
	"&search_path=app&statement_timeout=5s&TimeZone=UTC&client_encoding=UTF8&app.tenant=7"

// A connection string of the replicas works unchanged. Keys of other programs are ignored, with a warning. The
// server gets nothing that the exporter does not need.
func TestConnectionStringsOfApplicationsWork(t *testing.T) {
	if _, err := pgxpool.ParseConfig(replicas); err != nil {
		t.Fatal(err)
	}
	type params = map[string]string
	for _, tc := range []struct {
		dsn     string
		sent    params
		ignored []string
	}{
		{replicas, params{"application_name": "api"}, strings.Fields(`pool_max_conns pool_min_conns pool_min_idle_conns
			pool_max_conn_lifetime pool_max_conn_lifetime_jitter pool_max_conn_idle_time pool_health_check_period
			pool_ping_timeout default_query_exec_mode description_cache_capacity statement_cache_capacity`)},
		{"host=h keepalives_idle=9 gssencmode=prefer requiressl=0 sslcrl=''", params{}, []string{"keepalives_idle"}},
		{"host=h fallback_application_name=psql", params{"application_name": "psql"}, nil},
		{"host=h fallback_application_name=psql application_name=api", params{"application_name": "api"}, nil},
		{
			"postgres://h/db?schema=public&pgbouncer=true&connection_limit=5&pool_timeout=0",
			params{},
			[]string{"schema", "pgbouncer", "connection_limit", "pool_timeout"},
		},
		{"postgres://h/db?pgdog.role=primary&ssl=true", params{"pgdog.role": "primary"}, nil},
		{"postgres://h/db?options=endpoint%3Dep-a-1", params{"options": "endpoint=ep-a-1"}, nil},
		{
			`host=h options='-c search_path=a,\\ b --work-mem=1MB endpoint=e -cTimeZone=UTC -c pgdog.role=primary'`,
			params{"options": "endpoint=e -c pgdog.role=primary"},
			nil,
		},
		{"host=h options='-c statement_timeout=5s'", params{}, nil},
	} {
		source := connstring.Source{DSN: tc.dsn}
		c, err := source.ConnConfig()
		if err != nil {
			t.Errorf("%s: %v", tc.dsn, err)
			continue
		}
		if diff := cmp.Diff(tc.sent, c.RuntimeParams); diff != "" {
			t.Errorf("%s: parameters for the server (-want +got):\n%s", tc.dsn, diff)
		}
		if diff := cmp.Diff(tc.ignored, source.IgnoredKeys()); diff != "" {
			t.Errorf("%s: ignored keys (-want +got):\n%s", tc.dsn, diff)
		}
	}
}

// An unknown key, and a key that asks for more security than the exporter provides, are refused by name.
func TestUnsupportedKeysAreRefusedByName(t *testing.T) {
	service := userinput.File(t, "[s]\nhost=h\nsslcrl=/crl\n[typo]\nsslmoed=require\n")
	t.Setenv("PGSERVICEFILE", service)
	for dsn, want := range map[string]string{
		"host=h sslcrl=/crl":                         "sslcrl is not supported: remove it if",
		"host=h gssencmode=require":                  "gssencmode is not supported: set sslmode",
		"host=h ssl=true":                            "ssl is not supported: set sslmode",
		"host=h ssl_min_protocol_version=1.3":        "ssl_min_protocol_version: want TLSv1.2 or",
		"postgres://u:p@h/db?ssl=require":            "ssl is not supported: set sslmode",
		"postgres://u:p@h/db?sslmoed=verify-full":    "unknown key sslmoed",
		"host=h sslmoed=verify-full password=secret": "unknown key sslmoed",
		"host=h password=secret sslmoed=verify-full": "unknown key after the password",
		"host=h password=secret new_setting=on":      "remove it if it is a server setting",
		"postgres://u:p@h/db?service=s":              "sslcrl is not supported",
		"postgres://u:p@h/db?service=typo":           "unknown key in the service file: correct the key, or remove it",
		"u:secret@h/db?sslmode=require":              "want postgres://… or host=… dbname=…",
		"jdbc:postgresql://h/db?user=u&password=s":   "want a URL that starts with postgres://",
	} {
		if _, err := (connstring.Source{DSN: dsn}).ConnConfig(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %s", dsn, err, want)
		}
	}
	t.Setenv("PGREQUIREPEER", "postgres")
	_, err := (connstring.Source{DSN: "host=/sockets"}).ConnConfig()
	if err == nil || !strings.Contains(err.Error(), "PGREQUIREPEER is not supported") {
		t.Errorf("PGREQUIREPEER: %v", err)
	}
	if _, err := (connstring.Source{DSN: "host=/sockets requirepeer=''"}).ConnConfig(); err != nil {
		t.Errorf("the connection string does not override PGREQUIREPEER: %v", err)
	}
}

// If a password is not quoted, no part of it gets into an error, a warning, or a message to the server.
func TestNoPartOfAnUnquotedPasswordIsShown(t *testing.T) {
	const letters, special = "QXZJKVW0123456789", ` &#/@'%=?:;,\+"$[]{}|!.-_`
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		password := make([]byte, 4+random.IntN(20))
		for i := range password {
			from := letters
			if random.IntN(4) == 0 {
				from = special
			}
			password[i] = from[random.IntN(len(from))]
		}
		for _, form := range []string{
			"postgres://u:%s@h/db?sslmode=disable",
			"postgres://u:%s@h:5432,i/db",
			"postgres://h/db?user=u&password=%s&sslmode=disable",
			"postgres://h/db?user=u&password=%s",
			"postgres://u@h/db;password=%s",
			"host=h user=u password=%s dbname=db",
			"host=h user=u dbname=db password=%s",
			"host=h user=u dbname=db password='%s' application_name=api",
			"host=h;user=u;password=%s;dbname=db",
			"password=%s host=h,i",
			"u:%s@h/db?sslmode=disable",
			"jdbc:postgresql://u:%s@h/db?ssl=true",
		} {
			source := connstring.Source{DSN: fmt.Sprintf(form, password)}
			shown := fmt.Sprint(source.IgnoredKeys(), source.Warnings())
			if c, err := source.ConnConfig(); err != nil {
				shown += err.Error()
			} else {
				shown += fmt.Sprint(c.Host, c.Port, c.User, c.Database, c.RuntimeParams)
				for _, other := range c.Fallbacks {
					shown += fmt.Sprint(other.Host, other.Port)
				}
			}
			for i := range len(password) - 3 {
				if part := string(password[i : i+4]); strings.Contains(shown, part) {
					t.Fatalf("%s shows %q of the password: %s", source.DSN, part, shown)
				}
			}
		}
	}
}
