package connstring

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/input"
)

// CleanLibpqVariables removes quotes and white space around the variables that pgx reads, except for passwords. It
// changes the environment of the process.
func CleanLibpqVariables() {
	input.CleanVariables(strings.Fields(`PGAPPNAME PGCHANNELBINDING PGCONNECT_TIMEOUT PGDATABASE PGHOST
		PGMAXPROTOCOLVERSION PGMINPROTOCOLVERSION PGOPTIONS PGPASSFILE PGPORT PGREQUIREAUTH PGSERVICE PGSERVICEFILE PGSSLCERT
		PGSSLCERTMODE PGSSLKEY PGSSLMODE PGSSLNEGOTIATION PGSSLROOTCERT PGSSLSNI PGTARGETSESSIONATTRS PGUSER`)...)
}

// variableOf returns libpq's variable for a key.
func variableOf(key string) string { return "PG" + strings.ToUpper(strings.ReplaceAll(key, "_", "")) }

// applyVariables honors or refuses those variables of libpq that pgx does not read. It warns of the ones that have no
// effect, and that neither choose the server nor would make this connection safer.
func (p *parsed) applyVariables() (err error) {
	all := attempts(p.config)
	for _, key := range strings.Fields(`client_encoding datestyle geqo gssdelegation gssencmode gsslib hostaddr krbsrvname
		load_balance_hosts requirepeer requiressl sslcompression sslcrl sslcrldir sysconfdir`) {
		name := variableOf(key)
		value := input.Variable(name)
		_, overridden := p.config.RuntimeParams[key]

		switch {
		case value == "", overridden, key == "requiressl" && !slices.ContainsFunc(all, isUnencrypted):
		case key == "hostaddr":
			err = useAddress(p.config, value)
		case ruleFor(key).effect != refused,
			key == "requirepeer" && !slices.ContainsFunc(all, isSocket),
			strings.HasPrefix(key, "sslcrl") && !slices.ContainsFunc(all, isVerified):
			p.warn("%s has no effect", name)
		default:
			err = ruleFor(key).check(name, value)
		}
		if err != nil {
			return err
		}
	}

	return nil
}

func isUnencrypted(a *pgconn.FallbackConfig) bool { return a.TLSConfig == nil && !isSocket(a) }

// isVerified reports whether libpq would verify the server's certificate.
func isVerified(a *pgconn.FallbackConfig) bool {
	c := a.TLSConfig
	return c != nil && (!c.InsecureSkipVerify || c.VerifyPeerCertificate != nil || c.RootCAs != nil)
}

// useAddress connects to PGHOSTADDR, as libpq does. The variable belongs to PGHOST. Any other host must have this
// address, or one variable would send all targets to the same server.
func useAddress(config *pgx.ConnConfig, value string) error {
	address := net.ParseIP(value)
	if address == nil {
		return errors.New("PGHOSTADDR: want one IP address")
	}

	conflict := errors.New("PGHOSTADDR is not the address of the host: unset it, or set host")
	isAddress := func(text string) bool { return address.Equal(net.ParseIP(text)) }
	own := input.Variable("PGHOST")
	for _, a := range attempts(config) {
		if isSocket(a) || net.ParseIP(a.Host) != nil && !isAddress(a.Host) {
			return conflict
		}
	}

	lookup := config.LookupFunc
	config.LookupFunc = func(ctx context.Context, host string) ([]string, error) {
		if host != own {
			if found, err := lookup(ctx, host); err != nil {
				return nil, err
			} else if !slices.ContainsFunc(found, isAddress) {
				return nil, conflict
			}
		}
		return []string{value}, nil
	}

	return nil
}

// libpqDSN returns what pgx needs besides libpq's variables: the host, if only PGHOSTADDR names it.
func libpqDSN() string {
	address := input.Variable("PGHOSTADDR")
	if net.ParseIP(address) == nil || input.Variable("PGHOST") != "" || input.Variable("PGSERVICE") != "" {
		return ""
	}
	return "host=" + address
}
