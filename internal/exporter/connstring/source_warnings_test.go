package connstring_test

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
)

// warningsOf returns all that the exporter says about a valid source.
func warningsOf(t *testing.T, source connstring.Source) string {
	t.Helper()
	if _, err := source.ConnConfig(); err != nil {
		t.Fatal(err)
	}
	return strings.Join(append(source.IgnoredKeys(), source.Warnings()...), "\n")
}

func TestSettingThatDoesNotApplyIsNamed(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	server.Close()
	root := userinput.File(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, ".postgresql"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(userinput.File(t, ""), filepath.Join(home, ".postgresql", "root.crl")); err != nil {
		t.Fatal(err)
	}
	services := userinput.File(t, "[s]\nhost=h\nwork_mem=S3CRET\noptions=-c jit=S3CRET\n")
	passwords := userinput.File(t, "h:*:*:*:S3CRET\n")
	for _, tc := range []struct{ variable, dsn, want string }{ // an empty want means no warning
		{"", "postgres://u:S3CRET@h/db?sslmode=verify-full&connect_timeout=5&application_name=a&gssencmode=disable", ""},
		{"", "host=h pgaudit.log=S3CRET", "ignoring settings of PostgreSQL: pgaudit.log ("},
		{"", "host=h password=S3CRET pgaudit.log=none search_path=a", "PostgreSQL: pgaudit.log, search_path ("},
		{"", "host=h password=a S3CRET.x=b", "a key after the password"},
		{"", "postgres://u:S3CRET@h/db?app.token=S3CRET", "PostgreSQL: app.token ("},
		{"", "host=h options='-c search_path=S3CRET --work-mem=1MB'", "PostgreSQL: search_path, work-mem ("},
		{"", "host=h options='-c application_name=a'", "PostgreSQL: application_name ("},
		{"", "host=h options='-c pgaudit.log=none'", ""},
		{"", "host=h role=S3CRET", "PostgreSQL: role ("},
		{"", "host=h options='-c role=S3CRET'", "PostgreSQL: role ("},
		{"", "host=h pool_max_conns=4", "pool_max_conns"},
		{"", "host=h default_query_exec_mode=exec", "default_query_exec_mode"},
		{"", "host=h krbsrvname=S3CRET", "krbsrvname"},
		{"", "postgres://h/db?ssl=False", "ssl"},
		{"", "host=h sslaccept=accept_invalid_certs", "sslaccept"},
		{"", "host=h sslnegotiation=Direct", "sslnegotiation has no effect"},
		{"", "host=h sslmode=verify-full sslmode=disable", "sslmode is set twice"},
		{"", "host=h dbname=a database=b", "dbname is set twice"},
		{"", "host=h port=1 port=1", ""},
		{"", "host=h sslmode=disable sslpassword=S3CRET", "sslpassword has no effect"},
		{"", "host=/sockets sslmode=verify-full", "sslmode has no effect"},
		{"", "host=/sockets sslmode=require", "sslmode has no effect"},
		{"", "host=/sockets sslmode=disable", ""},
		{"", "host=h sslrootcert=" + root, "sslrootcert has no effect"},
		{"", "host=h sslmode=require sslrootcert=" + root, ""},
		{"PGSSLMODE=disable", "host=h sslrootcert=system", "overrides sslmode"},
		{"", "host=h sslmode=verify-full sslrootcert=system", ""},
		{"HOME=" + home, "host=h sslmode=verify-full", "root.crl has no effect"},
		{"PGSERVICEFILE=" + services, "service=s", "PostgreSQL: work_mem, jit ("},
		{"PGOPTIONS=-c statement_timeout=S3CRET", "host=h", "PostgreSQL: statement_timeout ("},
		{"PGTZ=UTC", "host=h", "PGTZ"},
		{"PGDATESTYLE=ISO", "host=h", "PGDATESTYLE has no effect"},
		{"PGCLIENTENCODING=LATIN1", "host=h", "PGCLIENTENCODING has no effect"},
		{"PGGEQO=off", "host=h", "PGGEQO has no effect"},
		{"PGKRBSRVNAME=S3CRET", "host=h", "PGKRBSRVNAME has no effect"},
		{"PGSYSCONFDIR=/etc", "host=h", "PGSYSCONFDIR has no effect"},
		{"PGPASSFILE=" + passwords, "host=h", ""},
		{"PGPASSFILE=" + passwords, "host=i", "PGPASSFILE: " + passwords + " has no password"},
		{"", "host=h passfile=/no/such/file", "passfile: stat /no/such/file"},
		{"", "host=h passfile=S3CRET", "passfile: cannot read the file"},
		{"PGPASSFILE=" + passwords, "host=/sockets", ""},
		{"PGPASSFILE=" + userinput.File(t, "/sockets:*:*:*:S3CRET\n"), "host=/sockets", ""},
		{"", "postgres://h/db?options=-c+search_path%3DS3CRET", "%20 in a URL"},
		{"", "postgres://h/db?options=endpoint%3DS3CRET+--work-mem%3D1MB", "%20 in a URL"},
		{"", "postgres://h/db?options=-c%20app.a%3D1+-c+app.b%3DS3CRET", "%20 in a URL"},
		{"PGOPTIONS=-c+jit=S3CRET", "host=h", "or else a space"},
		{"", "postgres://u:a-c+S3CRET@h/db?options=-c%20app.offset%3D+1", ""},
		{"", "dbname=shop;host=h;user=S3CRET", "is read as one value"},
		{"", "password=S3CRET;host=h;database=shop", "is read as one value"},
		{"", "password=a;port=S3CRET host=h", ""},
	} {
		t.Run(tc.want, func(t *testing.T) {
			t.Setenv("HOME", filepath.Join(home, "none"))
			if name, value, isSet := strings.Cut(tc.variable, "="); isSet {
				t.Setenv(name, value)
			}
			got := warningsOf(t, connstring.Source{DSN: tc.dsn})
			if !strings.Contains(got, tc.want) || tc.want == "" && got != "" || strings.Contains(got, "S3CRET") {
				t.Errorf("%s %s: warnings %q", tc.variable, tc.dsn, got)
			}
		})
	}
}

func TestPasswordThatIsEmptyOrOverriddenIsNamed(t *testing.T) {
	t.Setenv("PGPASSFILE", userinput.File(t, ""))
	empty := connstring.File{Origin: "FILE", Path: userinput.File(t, "\r\n")}
	filled := connstring.File{Origin: "FILE", Path: userinput.File(t, "S3CRET")}
	for want, source := range map[string]connstring.Source{
		"FILE: " + empty.Path + " is empty": {DSN: "host=h", PasswordFile: empty},
		"FILE overrides another password":   {DSN: "host=h password=other-S3CRET", PasswordFile: filled},
		"":                                  {DSN: "host=h password=S3CRET", PasswordFile: filled},
		"COMMAND overrides another password": {
			DSN: "host=h password=S3CRET", PasswordCommand: connstring.Command{Origin: "COMMAND", Args: []string{"true"}},
		},
	} {
		got := warningsOf(t, source)
		if !strings.HasPrefix(got, want) || want == "" && got != "" || strings.Contains(got, "S3CRET") {
			t.Errorf("warnings %q, want %q", got, want)
		}
	}
}

func TestCommaAfterHostOrPortIsDroppedWithAWarning(t *testing.T) {
	for dsn, want := range map[string]string{
		"host=h, port=7 password=p,":       "h:7 p, [ignoring the comma after host",
		"password=p host=h, port=7,":       "h:7 p [ignoring the comma after host and port",
		"host=h,i, port=7,8 password=p":    "h:7 i:8 p [ignoring the comma after host",
		`host='/a\'b,' port=7 password=p`:  "/a'b:7 p [ignoring the comma after host",
		"host=h,i port=7, password=p":      "h:7 i:5432 p []", // as in libpq, the last one has the default
		"host=h, port=7,8 password=p":      ":8 p []",
		"host=h port=7 password='host=p,'": "h:7 host=p, []",
	} {
		source := connstring.Source{DSN: dsn + " sslmode=disable"}
		c, err := source.ConnConfig()
		if err != nil {
			t.Errorf("%s: %v", dsn, err)
			continue
		}
		got := fmt.Sprintf("%s:%d ", c.Host, c.Port)
		for _, other := range c.Fallbacks {
			got += fmt.Sprintf("%s:%d ", other.Host, other.Port)
		}
		if got += fmt.Sprint(c.Password, " ", source.Warnings()); !strings.Contains(got, want) {
			t.Errorf("%s: %s; want %s", dsn, got, want)
		}
	}
}

func TestLeastVersionOfTLSAppliesInAnyCase(t *testing.T) {
	for _, tc := range []struct {
		variable, key string
		is13          bool
	}{
		{"tlsv1.2", "", false},
		{"TLSV1", "", false},
		{"", "ssl_min_protocol_version=tlsv1.3", true},
		{"TLSv1.3", "ssl_min_protocol_version=tlsv1.2", false},
	} {
		t.Setenv("PGSSLMINPROTOCOLVERSION", tc.variable)
		c, err := connstring.Source{DSN: "host=h sslmode=require " + tc.key}.ConnConfig()
		if err != nil || (c.TLSConfig.MinVersion == tls.VersionTLS13) != tc.is13 {
			t.Errorf("%+v: wrong version, or %v", tc, err)
		}
	}
}
