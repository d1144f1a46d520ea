package connstring_test

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
)

func TestNewestVersionOfTLSAppliesToEachHost(t *testing.T) {
	for _, tc := range []struct {
		variable, keys string
		want           uint16
	}{
		{"", "", 0},
		{"tlsv1.2", "", tls.VersionTLS12},
		{"", "ssl_max_protocol_version=TLSv1.2 ssl_min_protocol_version=TLSv1", tls.VersionTLS12},
		{"", "ssl_max_protocol_version=TLSv1.3 ssl_min_protocol_version=TLSv1.3", tls.VersionTLS13},
		{"TLSv1.1", "ssl_max_protocol_version=TLSv1.3", tls.VersionTLS13},
		{"TLSv1.2", "ssl_max_protocol_version=''", 0},
	} {
		t.Setenv("PGSSLMAXPROTOCOLVERSION", tc.variable)
		source := connstring.Source{DSN: "host=a,b sslmode=require " + tc.keys}
		c := connConfig(t, source.DSN)

		if c.TLSConfig.MaxVersion != tc.want || c.Fallbacks[0].TLSConfig.MaxVersion != tc.want {
			t.Errorf("%+v: the newest version is %x", tc, c.TLSConfig.MaxVersion)
		}
		if len(source.IgnoredKeys())+len(source.Warnings())+len(c.RuntimeParams) > 0 {
			t.Errorf("%+v: ignored %q, warned %q, sent %q", tc, source.IgnoredKeys(), source.Warnings(), c.RuntimeParams)
		}
	}
}

func TestImpossibleVersionOfTLSIsRefusedByName(t *testing.T) {
	for _, tc := range []struct{ variable, keys, want string }{
		{"", "ssl_max_protocol_version=TLSv1.1", "ssl_max_protocol_version: want TLSv1.2 or TLSv1.3"},
		{"", "ssl_max_protocol_version=1.2", "ssl_max_protocol_version: want TLSv1.2 or TLSv1.3"},
		{"TLSv1", "", "PGSSLMAXPROTOCOLVERSION: want TLSv1.2 or TLSv1.3"},
		{"TLSv1.2", "ssl_min_protocol_version=TLSv1.3", "PGSSLMAXPROTOCOLVERSION is below ssl_min_protocol_version"},
	} {
		t.Setenv("PGSSLMAXPROTOCOLVERSION", tc.variable)
		if _, err := (connstring.Source{DSN: "host=h " + tc.keys}).ConnConfig(); !strings.Contains(fmt.Sprint(err), tc.want) {
			t.Errorf("%+v: %v", tc, err)
		}
	}
}
