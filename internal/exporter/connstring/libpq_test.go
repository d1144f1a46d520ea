package connstring_test

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
)

func TestVariablesOfLibpqAreRefusedOnlyWhereTheyMatter(t *testing.T) {
	const silent = "<nil> []"
	for _, tc := range []struct{ variable, value, dsn, want string }{
		{"PGSSLCRL", "/crl", "host=h sslmode=verify-full", "PGSSLCRL is not supported"},
		{"PGSSLCRLDIR", "/crl", "host=h sslmode=verify-ca", "PGSSLCRLDIR is not supported"},
		{"PGSSLCRL", "/crl", "host=h sslmode=disable", "PGSSLCRL has no effect"},
		{"PGREQUIREPEER", "postgres", "host=h", "PGREQUIREPEER has no effect"},
		{"PGREQUIRESSL", "1", "host=h sslmode=prefer", "PGREQUIRESSL is not supported"},
		{"PGREQUIRESSL", "1", "host=h sslmode=require", silent},
		{"PGGSSENCMODE", "require", "host=h", "PGGSSENCMODE is not supported"},
		{"PGGSSENCMODE", `"disable"`, "host=h", silent},
		{"PGSSLCOMPRESSION", "1", "host=h", "PGSSLCOMPRESSION has no effect"},
		{"PGHOSTADDR", "127.0.0.1", "host=127.0.0.1", silent},
		{"PGHOSTADDR", "127.0.0.1", "host=127.0.0.2", "PGHOSTADDR is not the address of the host"},
		{"PGHOSTADDR", "h", "host=h", "PGHOSTADDR: want one IP address"},
	} {
		t.Setenv(tc.variable, tc.value)
		source := connstring.Source{DSN: tc.dsn}
		_, err := source.ConnConfig()
		if got := fmt.Sprint(err, source.Warnings()); !strings.Contains(got, tc.want) {
			t.Errorf("%+v: %s", tc, got)
		}
		t.Setenv(tc.variable, "")
	}
}

func TestVariablesOfLibpqRestrictTheConnection(t *testing.T) {
	t.Setenv("PGSSLMINPROTOCOLVERSION", "TLSv1.3")
	t.Setenv("PGHOSTADDR", "127.0.0.2")
	t.Setenv("PGHOST", "")
	c, err := connstring.Source{DSN: "host=localhost,localhost sslmode=require"}.ConnConfig()
	if err != nil {
		t.Fatal(err)
	}
	if c.TLSConfig.MinVersion != tls.VersionTLS13 || c.Fallbacks[0].TLSConfig.MinVersion != tls.VersionTLS13 {
		t.Error("an older version of TLS is allowed")
	}
	if found, err := c.LookupFunc(t.Context(), c.Host); err == nil || !strings.Contains(err.Error(), "PGHOSTADDR") {
		t.Errorf("a host with another address leads to %v, %v", found, err)
	}
}
