// Package pgconnect limits what a connection can cost: the time and memory of the client, and the slots of the server.
package pgconnect

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// ShareTimeout sets config.ConnectTimeout so that each address gets an equal share of the time until the deadline of
// ctx. It keeps a ConnectTimeout that is shorter. Without a deadline, it changes nothing.
//
// A connection string can list several hosts, and a host name can have several addresses. pgx tries one after another.
// Without a limit for each, a server that accepts connections but never responds uses up the time of all.
//
// ShareTimeout looks up the host names. Call it directly before you connect with config, because config.LookupFunc then
// returns the addresses that were found.
func ShareTimeout(ctx context.Context, config *pgconn.Config) {
	deadline, hasDeadline := ctx.Deadline()
	if !hasDeadline {
		return
	}
	hosts := []string{config.Host}
	ports := []uint16{config.Port}
	for _, fallback := range config.Fallbacks {
		hosts, ports = append(hosts, fallback.Host), append(ports, fallback.Port)
	}
	found := lookUp(ctx, time.Until(deadline), hosts, config.LookupFunc)
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) {
		return found[host].addresses, found[host].err
	}
	type endpoint struct {
		address string
		port    uint16
	}
	var endpoints []endpoint
	for i, host := range hosts {
		for _, address := range found[host].addresses {
			endpoints = append(endpoints, endpoint{address, ports[i]})
		}
	}
	// pgx has one timeout for successive attempts at the same endpoint, such as one with TLS and one without.
	attempts := max(1, len(slices.Compact(endpoints)))
	share := time.Until(deadline) / time.Duration(attempts)
	if config.ConnectTimeout <= 0 || share < config.ConnectTimeout {
		config.ConnectTimeout = share
	}
}

// lookupResult is what a lookup function returned for a host.
type lookupResult struct {
	addresses []string
	err       error
}

// lookUp returns the addresses of each host. Each lookup gets a share of the time, and one share remains to connect.
func lookUp(ctx context.Context, available time.Duration, hosts []string, lookup pgconn.LookupFunc,
) map[string]lookupResult {
	found := make(map[string]lookupResult)
	hosts = slices.Compact(slices.Sorted(slices.Values(hosts)))
	for _, host := range hosts {
		if network, _ := pgconn.NetworkAddress(host, 0); network == "unix" {
			found[host] = lookupResult{addresses: []string{host}}
			continue
		}
		limited, cancel := context.WithTimeout(ctx, available/time.Duration(len(hosts)+1))
		addresses, err := lookup(limited, host)
		cancel()
		found[host] = lookupResult{addresses, err}
	}
	return found
}
