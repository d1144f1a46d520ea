// Package freeport reserves TCP ports on the loopback interface for processes that start later or restart.
//
// The usual way is to listen on port 0 and close the listener. But the kernel may give the same port to the next
// caller, or use it for an outgoing connection. So this package chooses ports below the default ranges from which
// kernels choose (see ip_local_port_range: 32768 on Linux, 16000 under gVisor, 49152 on macOS).
//
// A port stays reserved until the process ends. To reserve it, the process listens on the UDP port with the same
// number, which the kernel releases even after a crash.
package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"syscall"
)

const first, last = 10000, 15999

// reservations belong to the process, like ports. They must stay referenced, or the garbage collector would close them.
//
//nolint:gochecknoglobals // see above
var reservations struct {
	sync.Mutex
	held []net.PacketConn
}

// Take reserves a TCP port on which nobody listens, on 127.0.0.1 and on ::1. No other call returns this port, in any
// process on this machine, until this process ends. Take returns an error if all 6000 ports are in use, or if the
// process has no free file descriptor: each port needs one. It is safe for concurrent use.
func Take() (int, error) {
	const ports = last - first + 1
	begin := rand.IntN(ports)
	for i := range ports {
		port := first + (begin+i)%ports
		if free, err := Reserve(port); err != nil {
			return 0, fmt.Errorf("freeport: %w", err)
		} else if free {
			return port, nil
		}
	}
	return 0, fmt.Errorf("freeport: all ports from %d to %d are in use", first, last)
}

// Address reserves a port and returns it with the host 127.0.0.1, for a flag or URL.
func Address() (string, error) {
	port, err := Take()
	if err != nil {
		return "", err
	}
	return at("127.0.0.1", port), nil
}

// Reserve reserves the port. It returns false if another process has reserved it or listens on it.
func Reserve(port int) (free bool, err error) {
	reservation, err := net.ListenPacket("udp4", at("127.0.0.1", port))
	if errors.Is(err, syscall.EADDRINUSE) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if used, err := InUse(port); used || err != nil {
		return false, errors.Join(err, reservation.Close())
	}
	reservations.Lock()
	defer reservations.Unlock()
	reservations.held = append(reservations.held, reservation)
	return true, nil
}

// InUse reports whether the TCP port is taken, on 127.0.0.1 or on ::1. It sends no packet, because some machines never
// refuse a connection.
func InUse(port int) (bool, error) {
	err := bind(syscall.AF_INET, &syscall.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}})
	err6 := bind(syscall.AF_INET6, &syscall.SockaddrInet6{Port: port, Addr: [16]byte{15: 1}})
	if errors.Is(errors.Join(err, err6), syscall.EADDRINUSE) {
		return true, nil
	}
	return false, err // machines without IPv6 fail in various ways
}

func bind(family int, address syscall.Sockaddr) error {
	// A process that is forked meanwhile would keep the socket, which blocks the port on macOS. There, package net
	// takes this lock itself, so calling it here could deadlock.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()

	socket, err := syscall.Socket(family, syscall.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	err = syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1) // as servers do
	return errors.Join(err, syscall.Bind(socket, address), syscall.Close(socket))
}

func at(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
