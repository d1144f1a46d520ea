package httpserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
)

// endpoint is an address to listen on. Two servers cannot share one, unless its port is 0.
type endpoint struct {
	isVsock bool
	host    string // empty for all addresses of the machine
	port    uint64
}

// CheckAddresses returns an error if no machine could listen on the addresses of the flags. It opens no port, and looks
// up no host.
func (f Flags) CheckAddresses(ctx context.Context) (failure error) {
	usedBy := make(map[endpoint]string)
	check := func(flag, address string) {
		given := flag + "=" + address
		e, err := parseEndpoint(ctx, address)

		switch {
		case err != nil:
			failure = errors.Join(failure, fmt.Errorf("%s: want an address such as :18861: %w", given, err))
		case e.port != 0 && usedBy[e] != "":
			failure = errors.Join(failure, fmt.Errorf("%s: %s already has that address", given, usedBy[e]))
		default:
			usedBy[e] = flag
		}
	}

	if !*f.WebSystemdSocket {
		for _, address := range *f.WebListenAddresses {
			check("--web.listen-address", address)
		}
	}
	check("--web.probe-address", f.ProbeAddress)
	return failure
}

// parseEndpoint reads an address as the toolkit and package net do.
func parseEndpoint(ctx context.Context, address string) (endpoint, error) {
	if address == "" {
		return endpoint{}, nil
	}
	if strings.HasPrefix(address, "vsock://") {
		return parseVsock(address)
	}

	host, service, err := net.SplitHostPort(address)
	if err != nil {
		return endpoint{}, err
	}
	if net.ParseIP(host).IsUnspecified() {
		host = ""
	}

	port, err := net.DefaultResolver.LookupPort(ctx, "tcp", service)
	return endpoint{host: host, port: uint64(port)}, err
}

func parseVsock(address string) (endpoint, error) {
	parsed, err := url.Parse(address)
	if err != nil {
		return endpoint{}, err
	}

	port, err := strconv.ParseUint(parsed.Port(), 10, 32)
	return endpoint{isVsock: true, port: port}, err
}
