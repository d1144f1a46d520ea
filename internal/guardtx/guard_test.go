package guardtx_test

import (
	"fmt"
	"io"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
)

// R35: Only an error of the server itself proves that a commit has failed. After any other, its result is unknown.
func TestOnlyAFailedStatementIsAServerError(t *testing.T) {
	for _, c := range []struct {
		name string
		err  error
		want bool
	}{
		{"a violated constraint", &pgconn.PgError{Severity: "ERROR", Code: "23505"}, true},
		{"a translated one", &pgconn.PgError{Severity: "FEHLER", SeverityUnlocalized: "ERROR", Code: "23505"}, true},
		{"a terminated session", &pgconn.PgError{Severity: "FATAL", Code: "57P01"}, false},
		{"a pooler without its server", &pgconn.PgError{Severity: "ERROR", Code: "08P01"}, false},
		{"a lost connection", io.ErrUnexpectedEOF, false},
	} {
		if got := guardtx.IsServerError(fmt.Errorf("commit: %w", c.err)); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
