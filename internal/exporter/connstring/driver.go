package connstring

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

	all := attempts(p.config)
	if i := slices.IndexFunc(all, func(a *pgconn.FallbackConfig) bool { return a.TLSConfig != nil }); i >= 0 {
		p.warnOfTLS(all[i])
	} else {
		p.warnOfUnusedTLS()
	}
}

// warnOfUnusedTLS warns of each key that asks for TLS, for a connection that never uses it, such as a Unix socket.
func (p *parsed) warnOfUnusedTLS() {
	mode := lookUp(p.written, "sslmode").value
	requiresTLS := mode == "require" || strings.HasPrefix(mode, "verify")

	for _, w := range p.written {
		switch {
		case !strings.HasPrefix(w.key, "ssl"), w.value == "":
		case ruleFor(w.key).effect != "": // pgx does not read the key, so its rule decides
		case w.key == "sslmode" && !requiresTLS:
		default:
			p.warn("%s has no effect, because the connection has no TLS", w.key)
		}
	}
}

// warnOfTLS warns of the settings that pgx ignores or overrides in an attempt with TLS.
func (p *parsed) warnOfTLS(attempt *pgconn.FallbackConfig) {
	if !slices.Contains([]string{"", "postgres", "direct"}, p.config.SSLNegotiation) {
		p.warn("sslnegotiation has no effect: want postgres or direct")
	}

	mode := lookUp(p.written, "sslmode").value
	hasWeakerMode := mode != "" && mode != "verify-full"
	if root := lookUp(p.written, "sslrootcert"); root.value == "system" && hasWeakerMode {
		p.warn("%s=system overrides sslmode with verify-full", root.key)
	}

	acceptsAnyServer := attempt.TLSConfig.InsecureSkipVerify && attempt.TLSConfig.VerifyPeerCertificate == nil
	if attempt.TLSConfig.RootCAs != nil && acceptsAnyServer {
		p.warn("sslrootcert has no effect: set sslmode=verify-full")
	}

	// libpq reads this list of revoked certificates even if no key names it.
	if home, err := os.UserHomeDir(); err == nil && isVerified(attempt) {
		if revoked := filepath.Join(home, ".postgresql", "root.crl"); input.CanReread(revoked) {
			p.warn("%s has no effect: the exporter accepts revoked certificates", revoked)
		}
	}
}
