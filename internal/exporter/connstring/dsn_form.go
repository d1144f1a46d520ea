package connstring

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// pgx takes almost any text with a = for a list of keywords, and connects to the default server if it finds no host
// there. The checks in this file keep a mistake from selecting another database.

// maxDSN is the maximum length of a connection string in bytes.
const maxDSN = 64 << 10

var (
	// ownScheme also matches capitals, and the name of a driver as SQLAlchemy adds it.
	ownScheme = regexp.MustCompile(`(?i)^postgres(ql)?(\+\w+)?://`)
	// prefixedURL matches a URL after a command or the name of a variable.
	prefixedURL = regexp.MustCompile(`(?i)^[^=]*[\s=]\s*["']?(jdbc:)?postgres(ql)?(\+\w+)?://`)
	// swallowed matches a pair such as "password= host=db", in which the next pair has become the value.
	swallowed = regexp.MustCompile(`^[^=]*=\s+(host|port|dbname|database|user|service|sslmode)=`)
	// property matches a line of an application's settings that selects the database, such as db.host=h.
	property = regexp.MustCompile(`(?i)^[\w.-]+[._](host|hostname|port|dbname|database|url|uri|dsn)$`)
)

// cleanDSN returns the connection string as pgx reads it.
func cleanDSN(dsn string) string { return ownScheme.ReplaceAllString(input.Clean(dsn), "postgres://") }

func malformed(cause string) error { return errors.New("malformed connection string: " + cause) }

// rejectAmbiguous rejects a text that pgx would not read as its author meant it.
func rejectAmbiguous(dsn string) error {
	if isURL(dsn) {
		if strings.ContainsAny(dsn[strings.LastIndex(dsn, "@")+1:], "\r\n") {
			return malformed("want a URL in one line, and nothing after it")
		}
		return nil
	}

	switch beforeValue, _, _ := strings.Cut(dsn, "="); {
	case strings.IndexAny(dsn, "\"'`“”‘’<") == 0:
		return malformed("remove the quotes or brackets around it")
	case strings.HasPrefix(dsn, "$"):
		return malformed("it is the name of a variable, which nothing has replaced")
	case strings.HasPrefix(dsn, "#"):
		return malformed("remove the comment")
	case prefixedURL.MatchString(dsn):
		return malformed("remove the text before postgres://, and any quotes around the URL")
	case strings.ContainsAny(beforeValue, "/@?:"):
		return malformed("the scheme is missing or wrong: want postgres://… or host=… dbname=…")
	}

	if slices.ContainsFunc(keyword.FindAllString(dsn, -1), swallowed.MatchString) {
		return malformed("a key has no value: remove it, or write ''")
	}

	keys := writtenKeys(dsn)
	if slices.ContainsFunc(keys, property.MatchString) && !slices.ContainsFunc(keys, func(key string) bool {
		return key == "host" || key == "dbname" || key == "service"
	}) {
		return malformed("it has the settings of another program: want postgres://… or host=… dbname=…")
	}

	return nil
}

// dropCommas removes the commas in "host=h, port=5432, dbname=app", where they would add the default server to the list
// of hosts. They stay if the connection string has a port for that server.
func (p *parsed) dropCommas(dsn string) string {
	if isURL(dsn) {
		return dsn
	}

	var changed []string
	commas := make(map[string]int)
	without := keyword.ReplaceAllStringFunc(dsn, func(text string) string {
		found := keyword.FindStringSubmatch(text)
		key := found[1]
		if key != "host" && key != "port" {
			return text
		}

		value, hasComma := strings.CutSuffix(unescape(found[2]+found[3]), ",")
		commas[key] = strings.Count(value, ",")
		if !hasComma {
			return text
		}

		changed = append(changed, key)
		return key + "='" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value) + "'"
	})

	if !slices.Contains(changed, "host") || commas["port"] > 0 && commas["port"] != commas["host"] {
		return dsn
	}

	p.warn("ignoring the comma after %s: put only spaces between the keys", strings.Join(changed, " and "))
	return without
}

// rejectImplausible rejects a host or a database that is clearly something else. It can come from libpq's variables.
func rejectImplausible(config *pgx.ConnConfig) error {
	if scheme.MatchString(config.Database) || scheme.MatchString(config.Host) {
		return malformed("the name of the host or the database is a URL: give the URL by itself")
	}
	for _, attempt := range attempts(config) {
		if !isSocket(attempt) && strings.ContainsAny(attempt.Host, `"'“”‘’;=@`) {
			return malformed("the host contains a quote, ;, = or @: put spaces between the keys, and no quotes around a host")
		}
	}
	return nil
}

// attempts returns all ways in which pgx tries to connect.
func attempts(config *pgx.ConnConfig) []*pgconn.FallbackConfig {
	first := &pgconn.FallbackConfig{Host: config.Host, Port: config.Port, TLSConfig: config.TLSConfig}
	return append([]*pgconn.FallbackConfig{first}, config.Fallbacks...)
}

func isSocket(attempt *pgconn.FallbackConfig) bool {
	network, _ := pgconn.NetworkAddress(attempt.Host, attempt.Port)
	return network == "unix"
}
