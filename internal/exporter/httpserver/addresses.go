package httpserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// endpoint is an address to listen on.
type endpoint struct {
	flag    string // with its value
	isVsock bool
	host    string // empty for all addresses of the machine
	port    uint64
}

// collides reports whether no machine can listen on both. Only Linux always refuses a port on one address if that port
// is in use on all.
func (e endpoint) collides(other endpoint) bool {
	overlaps := e.host == other.host || runtime.GOOS == "linux" && (e.host == "" || other.host == "")
	return e.port != 0 && e.port == other.port && e.isVsock == other.isVsock && overlaps
}

// CheckAddresses returns an error if no machine could listen on the addresses of the flags. It opens no port, and looks
// up no host.
func (f Flags) CheckAddresses(ctx context.Context) (failure error) {
	var used []endpoint
	check := func(flag, address string) {
		e, err := parseEndpoint(ctx, address)
		e.flag = flag + "=" + address

		switch earlier := slices.IndexFunc(used, e.collides); {
		case err != nil:
			failure = errors.Join(failure, fmt.Errorf("%s: want an address such as :18861: %w", e.flag, err))
		case earlier >= 0:
			failure = errors.Join(failure, fmt.Errorf("%s: %s already has that port", e.flag, used[earlier].flag))
		default:
			used = append(used, e)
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

	switch ip := net.ParseIP(host); {
	case strings.ContainsFunc(host, unicode.IsSpace):
		return endpoint{}, errors.New("the host has a space")
	case ip.IsUnspecified():
		host = ""
	case ip != nil:
		host = ip.String()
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
