package connstring

import (
	"crypto/x509"
	"slices"
	"sync"
	"weak"
)

// sharedRoots has the root certificates that the connections of all targets use.
var sharedRoots rootPools //nolint:gochecknoglobals // sharing is its purpose, also across reloads

// shareRoots replaces the root certificates that pgx has read with an equal pool that is already in use. A cloud's
// bundle has over a hundred certificates, and each connection would otherwise keep its own copy.
//
// pgx still reads the file for each connection. So a replaced file applies at once, wherever its name comes from.
func (p *parsed) shareRoots() {
	for _, attempt := range attempts(p.config) {
		config := attempt.TLSConfig // not a copy, because pgx's callback for verify-ca refers to it
		if config == nil || config.RootCAs == nil {
			continue
		}

		config.RootCAs = sharedRoots.share(config.RootCAs)
		config.ClientCAs = config.RootCAs // pgx sets both
	}
}

// rootPools is a set of certificate pools. It forgets a pool that nobody else refers to. It is safe for concurrent use.
type rootPools struct {
	mu    sync.Mutex
	pools []weak.Pointer[x509.CertPool] // guarded by mu
}

// share returns the pool in the set that has exactly the same certificates. If there is none, it adds and returns pool.
// Nobody may change the result.
func (r *rootPools) share(pool *x509.CertPool) *x509.CertPool {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, pointer := range r.pools {
		known := pointer.Value()
		if pool.Equal(known) {
			return known
		}
	}

	r.pools = slices.DeleteFunc(r.pools, func(p weak.Pointer[x509.CertPool]) bool { return p.Value() == nil })
	r.pools = append(r.pools, weak.Make(pool))

	return pool
}
