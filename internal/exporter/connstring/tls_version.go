package connstring

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// applyTLSVersions limits the versions of TLS as libpq does, except that it never allows less than TLS 1.2.
func (p *parsed) applyTLSVersions() error {
	oldest, minName, errMin := p.tlsVersion("ssl_min_protocol_version")
	newest, maxName, errMax := p.tlsVersion("ssl_max_protocol_version")

	switch {
	case errMin != nil || errMax != nil:
		return cmp.Or(errMin, errMax)
	case newest != 0 && newest < tls.VersionTLS12:
		return fmt.Errorf("%s: want TLSv1.2 or TLSv1.3, because the exporter uses no older version", maxName)
	case newest != 0 && newest < oldest:
		return fmt.Errorf("%s is below %s", maxName, minName)
	}

	for _, attempt := range attempts(p.config) {
		if attempt.TLSConfig != nil {
			attempt.TLSConfig.MinVersion = max(oldest, tls.VersionTLS12)
			attempt.TLSConfig.MaxVersion = newest
		}
	}
	return nil
}

// tlsVersion returns the version that a key has, or else its variable, and the name of what has it. It is 0 if the
// value is empty. As libpq does, it ignores the case of the value.
func (p *parsed) tlsVersion(key string) (version uint16, name string, _ error) {
	name = key
	value, isSet := p.config.RuntimeParams[key]
	if !isSet {
		name = variableOf(key)
		value = input.Variable(name)
	}

	version, isKnown := map[string]uint16{
		"": 0, "tlsv1": tls.VersionTLS10, "tlsv1.1": tls.VersionTLS11, "tlsv1.2": tls.VersionTLS12,
		"tlsv1.3": tls.VersionTLS13,
	}[strings.ToLower(value)]
	if !isKnown {
		return 0, name, fmt.Errorf("%s: want TLSv1.2 or TLSv1.3", name)
	}
	return version, name, nil
}
