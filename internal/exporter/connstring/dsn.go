package connstring

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/input"
	"github.com/plexsphere/leader-exporter/internal/pgconnect"
)

// parsed is a connection string that was read.
type parsed struct {
	config   *pgx.ConnConfig
	written  []pair
	ignored  []string // keys that have no effect
	settings []string // settings of PostgreSQL that the server does not get
	warnings []string // about everything else
}

func (p *parsed) warn(format string, args ...any) {
	p.warnings = append(p.warnings, fmt.Sprintf(format, args...))
}

// parseDSN reads a connection string. Its errors contain no part of a password, even if a password is not quoted.
func parseDSN(dsn string) (parsed, error) {
	if len(dsn) > maxDSN {
		return parsed{}, fmt.Errorf("the connection string is longer than the limit of %d KiB", maxDSN>>10)
	}

	p, err := parseOwnForm(dsn)
	if err != nil {
		return parsed{}, cmp.Or(nameOtherForm(dsn), err)
	}
	p.warnOfOtherForm(dsn)

	return p, nil
}

// parseOwnForm reads a URL or a list of keywords.
func parseOwnForm(dsn string) (p parsed, err error) {
	if err := cmp.Or(rejectMisparsed(dsn), rejectAmbiguous(dsn)); err != nil {
		return parsed{}, err
	}
	dsn = p.dropCommas(dsn)
	p.written = writtenPairs(dsn)

	endTurn := parseTurns.take()
	defer endTurn()

	marked, err := checkDriverFiles(p.written)
	if err != nil {
		return parsed{}, err
	}

	p.config, err = pgx.ParseConfig(dsn)
	if err != nil {
		described := errors.New(describeParseError(err, dsn))
		return parsed{}, errors.Join(cmp.Or(unreadableDriverFile(err, p.written), described), errors.Join(marked...))
	}

	if containsPassword(p.config) {
		return parsed{}, malformed("a value contains the password: put spaces between the keys, or in a URL ? and &")
	}
	if err := cmp.Or(rejectImplausible(p.config), p.applyVariables(), p.applyTLSVersions()); err != nil {
		return parsed{}, err
	}

	pgconnect.CloseOnFatal(&p.config.Config)
	p.shareRoots()
	if err := p.applyRules(writtenKeys(dsn)); err != nil {
		return parsed{}, err
	}

	p.warnOfDriver()
	for _, mark := range marked {
		p.warn("%v", mark)
	}

	return p, nil
}

var (
	// optionSetting matches a setting in the value of options, such as "-c work_mem=1MB" or "--work-mem=1MB".
	optionSetting = regexp.MustCompile(`(?s)(?:^|\s)(?:-c\s*|--)([\w.-]+)=(?:\\.|[^\s\\])*`)
	// keyword matches a pair of a connection string that is not a URL.
	keyword = regexp.MustCompile(`(?s)([^=\s\v]+)[\s\v]*=[\s\v]*(?:'((?:[^'\\]|\\.)*)'|((?:[^\s\v\\]|\\.)*))`)
	escaped = regexp.MustCompile(`(?s)\\(.)`)
)

// withoutSettings removes PostgreSQL's settings from the value of options, and returns their names. What remains can be
// for a proxy: Neon, for example, finds the database by endpoint=….
func withoutSettings(options string) (rest string, removed []string) {
	rest = optionSetting.ReplaceAllStringFunc(options, func(option string) string {
		name := optionSetting.FindStringSubmatch(option)[1]
		// The key application_name, which the exporter always sends, overrides this one.
		if key := strings.ReplaceAll(name, "-", "_"); isSetting(key) || strings.EqualFold(key, "application_name") {
			removed = append(removed, name)
			return ""
		}
		return option
	})

	return strings.TrimSpace(rest), removed
}

func isURL(dsn string) bool {
	return strings.HasPrefix(dsn, "postgres://") || strings.HasPrefix(dsn, "postgresql://")
}

func unescape(value string) string { return escaped.ReplaceAllString(value, "$1") }

type pair struct{ key, value string }

// writtenPairs returns the keys and values in a valid connection string, in their order.
func writtenPairs(dsn string) (pairs []pair) {
	if !isURL(dsn) {
		for _, found := range keyword.FindAllStringSubmatch(dsn, -1) {
			pairs = append(pairs, pair{found[1], unescape(found[2] + found[3])})
		}
		return pairs
	}

	_, query, _ := strings.Cut(dsn[strings.Index(dsn, "@")+1:], "?") // a ? before the @ is a part of the password
	for text := range strings.SplitSeq(query, "&") {
		key, value, _ := strings.Cut(text, "=")
		if key, err := url.PathUnescape(strings.TrimSpace(key)); err == nil {
			value, _ = url.PathUnescape(strings.TrimSpace(value))
			pairs = append(pairs, pair{key, value})
		}
	}

	return pairs
}

// lookUp returns the value of a key, or else that of libpq's variable, with the name of what has it.
func lookUp(written []pair, key string) pair {
	for _, p := range slices.Backward(written) {
		if p.key == key {
			return p
		}
	}
	return pair{variableOf(key), input.Variable(variableOf(key))}
}

func writtenKeys(dsn string) (keys []string) {
	for _, p := range writtenPairs(dsn) {
		keys = append(keys, p.key)
	}
	return keys
}

var scheme = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.:-]*://`)

// rejectMisparsed rejects connection strings in which pgx mistakes a part of the password for something else. Otherwise
// the server would receive that part, and repeat it in its error.
func rejectMisparsed(dsn string) error {
	if !isURL(dsn) {
		if scheme.MatchString(dsn) {
			return errors.New("malformed connection string: want a URL that starts with postgres://")
		}
		return nil
	}

	_, rest, _ := strings.Cut(dsn, "://")
	authority, path, _ := strings.Cut(rest, "/")
	if strings.Count(authority, "@") > 1 || strings.Contains(path, "@") {
		return errors.New("malformed connection string: too many @: " +
			"percent-encode @, /, ? and # in the password, and @ elsewhere")
	}

	return nil
}

var passwordKey = regexp.MustCompile(`(?i)(password|pwd)\s*=`)

// containsPassword reports whether a value that errors show has a password in it, as in "host=h;password=secret".
func containsPassword(config *pgx.ConnConfig) bool {
	shown := append(slices.Collect(maps.Values(config.RuntimeParams)), config.Host, config.User, config.Database)
	for _, other := range config.Fallbacks {
		shown = append(shown, other.Host)
	}
	return slices.ContainsFunc(shown, passwordKey.MatchString)
}

// portInURL matches a URL with a port after one of its hosts. The colons of a login or an IPv6 address are none.
var portInURL = regexp.MustCompile(`^\w+://([^@/]*@)?([^@/?[]|\[[^]]*\])*:[^@/?]+([/?][^@]*)?$`)

// describeParseError describes a mistake in a connection string. The text of pgx can contain parts of the password, so
// only known phrases are used. A value that the connection string lacks comes from libpq's variable.
func describeParseError(err error, dsn string) string {
	written := writtenKeys(dsn)
	if portInURL.MatchString(dsn) {
		written = append(written, "port")
	}

	for _, value := range []struct{ phrase, key, variable string }{
		{"invalid port", "port", "PGPORT"},
		{"invalid connect_timeout", "connect_timeout", "PGCONNECT_TIMEOUT"},
		{"sslmode is invalid", "sslmode", "PGSSLMODE"},
		{"invalid sslcertmode", "sslcertmode", "PGSSLCERTMODE"},
		{"unknown target_session_attrs", "target_session_attrs", "PGTARGETSESSIONATTRS"},
		{"unknown channel_binding", "channel_binding", "PGCHANNELBINDING"},
		{"invalid require_auth", "require_auth", "PGREQUIREAUTH"},
	} {
		switch {
		case !strings.Contains(err.Error(), value.phrase):
		case input.Variable(value.variable) != "" && !slices.Contains(written, value.key):
			return "invalid " + value.variable
		default:
			return "malformed connection string: invalid " + value.key
		}
	}

	for _, key := range []struct{ phrase, text string }{
		{"failed to parse private key", `if the key is encrypted as PKCS #8, decrypt it with "openssl pkey"`},
		{"failed to decode sslkey", `it is no PEM file: convert it with "openssl pkey"`},
		{"unable to find sslpassword", "the key is encrypted: set sslpassword"},
		{"unable to decrypt key", "sslpassword is wrong"},
		{"private key does not match public key", "the key does not belong to sslcert"},
	} {
		if strings.Contains(err.Error(), key.phrase) {
			return "cannot use sslkey: " + key.text
		}
	}

	for _, mistake := range []struct{ phrase, text string }{
		{"could not match", "the numbers of hosts and ports differ"},
		{"failed to configure TLS", "invalid TLS settings: check sslmode, sslrootcert, sslcert and sslkey"},
		{"failed to read service", "cannot read the service: check service and PGSERVICEFILE"},
		{"unterminated quoted string", "a closing quote is missing"},
		{"forbidden NUL byte", "it contains a NUL byte"},
		{"failed to parse as URL", "invalid URL: percent-encode special characters in the password, " +
			"and a space (%20) or = (%3D) in the value of a parameter"},
		{"failed to parse as keyword/value", "invalid list of keyword=value: put values with spaces in single quotes"},
	} {
		if strings.Contains(err.Error(), mistake.phrase) {
			return "malformed connection string: " + mistake.text
		}
	}

	return "malformed connection string"
}
