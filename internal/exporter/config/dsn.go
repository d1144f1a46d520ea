package config

import (
	"cmp"
	"errors"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// parsed is a connection string that was read.
type parsed struct {
	config   *pgx.ConnConfig
	ignored  []string // keys that have no effect, but that the user may expect to have one
	warnings []string
}

// parseDSN reads a connection string. Its errors contain no part of a password, even if a password is not quoted.
func parseDSN(dsn string) (p parsed, err error) {
	if err := cmp.Or(rejectMisparsed(dsn), rejectAmbiguous(dsn)); err != nil {
		return parsed{}, err
	}
	marked, err := checkDriverFiles(writtenPairs(dsn))
	if err != nil {
		return parsed{}, err
	}
	if p.config, err = pgx.ParseConfig(dsn); err != nil {
		return parsed{}, errors.Join(errors.New(describeParseError(err, writtenKeys(dsn))), errors.Join(marked...))
	}
	if containsPassword(p.config) {
		return parsed{}, malformed("a value contains the password: put spaces between the keys, or in a URL ? and &")
	}
	unused, err := applyVariables(p.config)
	if err := cmp.Or(rejectImplausible(p.config), err); err != nil {
		return parsed{}, err
	}
	applyRole(p.config)
	if p.config.RuntimeParams, p.ignored, err = applyRules(p.config.RuntimeParams, writtenKeys(dsn)); err != nil {
		return parsed{}, err
	}
	for _, name := range unused {
		p.warnings = append(p.warnings, name+" has no effect")
	}
	for _, mark := range marked {
		p.warnings = append(p.warnings, mark.Error())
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

// withoutSettings removes PostgreSQL's settings from the value of options. What remains can be for a proxy: Neon, for
// example, finds the database by endpoint=….
func withoutSettings(options string) string {
	return strings.TrimSpace(optionSetting.ReplaceAllStringFunc(options, func(option string) string {
		name := optionSetting.FindStringSubmatch(option)[1]
		if isSetting(strings.ReplaceAll(name, "-", "_")) {
			return ""
		}
		return option
	}))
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

// describeParseError describes a mistake in a connection string. The text of pgx can contain parts of the password, so
// only known phrases are used. written has the keys of the connection string. Other values come from libpq's variables.
func describeParseError(err error, written []string) string {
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
	for _, mistake := range []struct{ phrase, text string }{
		{"could not match", "the numbers of hosts and ports differ"},
		{"failed to configure TLS", "invalid TLS settings: check sslmode, sslrootcert, sslcert and sslkey"},
		{"failed to read service", "cannot read the service: check service and PGSERVICEFILE"},
		{"unterminated quoted string", "a closing quote is missing"},
		{"forbidden NUL byte", "it contains a NUL byte"},
		{"failed to parse as URL", "invalid URL: percent-encode special characters in the password"},
		{"failed to parse as keyword/value", "invalid list of keyword=value: put values with spaces in single quotes"},
	} {
		if strings.Contains(err.Error(), mistake.phrase) {
			return "malformed connection string: " + mistake.text
		}
	}
	return "malformed connection string"
}
