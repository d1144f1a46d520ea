package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// warnOfDriver warns of the keys that pgx reads itself, but that do not reach the connection.
func (p *parsed) warnOfDriver() {
	values := make(map[string]string)
	for _, w := range p.written {
		if w.key == "database" {
			w.key = "dbname"
		}
		earlier, isRepeated := values[w.key]
		values[w.key] = w.value
		if isRepeated && earlier != w.value && isFamiliar(w.key) {
			p.warn("%s is set twice: the last value applies", w.key)
		}
	}

	// The exporter decides itself how it sends statements.
	for _, key := range []string{"default_query_exec_mode", "description_cache_capacity", "statement_cache_capacity"} {
		if values[key] != "" {
			p.ignored = append(p.ignored, key)
		}
	}
	if p.config.KerberosSrvName != "" {
		p.ignored = append(p.ignored, "krbsrvname")
	}
	if p.config.KerberosSpn != "" {
		p.ignored = append(p.ignored, "krbspn")
	}

	p.warnOfTLS()
}

func (p *parsed) warnOfTLS() {
	all := attempts(p.config)
	mode := lookUp(p.written, "sslmode").value
	at := slices.IndexFunc(all, func(a *pgconn.FallbackConfig) bool { return a.TLSConfig != nil })
	if at < 0 {
		for _, w := range p.written {
			asksForTLS := w.key != "sslmode" || mode == "require" || strings.HasPrefix(mode, "verify")
			if strings.HasPrefix(w.key, "ssl") && ruleFor(w.key).effect == "" && w.value != "" && asksForTLS {
				p.warn("%s has no effect, because the connection has no TLS", w.key)
			}
		}
		return
	}

	if !slices.Contains([]string{"", "postgres", "direct"}, p.config.SSLNegotiation) {
		p.warn("sslnegotiation has no effect: want postgres or direct")
	}
	if root := lookUp(p.written, "sslrootcert"); root.value == "system" && mode != "" && mode != "verify-full" {
		p.warn("%s=system overrides sslmode with verify-full", root.key)
	}
	if c := all[at].TLSConfig; c.RootCAs != nil && c.InsecureSkipVerify && c.VerifyPeerCertificate == nil {
		p.warn("sslrootcert has no effect: set sslmode=verify-full")
	}
	if home, err := os.UserHomeDir(); err == nil && isVerified(all[at]) {
		if revoked := filepath.Join(home, ".postgresql", "root.crl"); input.CanReread(revoked) {
			p.warn("%s has no effect: the exporter accepts revoked certificates", revoked)
		}
	}
}
