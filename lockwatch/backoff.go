package lockwatch

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// maxDelay is the longest time between two polls of a server that refuses the watcher.
const maxDelay = 30 * time.Second

// backoff makes polls less frequent while the server refuses the watcher.
type backoff struct {
	delay time.Duration // doubles with each refusal, up to maxDelay
	wait  time.Duration // delay without a random part, which keeps several watchers apart
}

// after returns the backoff after a poll. Only a refusal delays the next one: a server that starts must be found at
// once.
func (b backoff) after(err error, pollInterval time.Duration) backoff {
	if !isRefusal(err) {
		return backoff{}
	}
	delay := min(2*max(b.delay, pollInterval), maxDelay)
	return backoff{delay, delay - rand.N(delay/2)} //nolint:gosec // not a secret
}

// isRefusal reports whether the server refused the watcher for a reason that a person has to remove: the login, the
// database, the rights, or too many connections. It is also true if the server accepted the connection, but could not
// read pg_locks in time. With millions of locks, it would otherwise read them all the time.
func isRefusal(err error) bool {
	var pgErr *pgconn.PgError
	var connecting *connectError
	if reasonOf(err) == reasonTimeout && !errors.As(err, &connecting) {
		return true
	}

	if !errors.As(err, &pgErr) || len(pgErr.Code) != 5 { //nolint:mnd // the length of a SQLSTATE
		return false
	}
	return slices.Contains([]string{"0A", "28", "3D", "42"}, pgErr.Code[:2]) ||
		slices.Contains([]string{"53300", "55000"}, pgErr.Code)
}
