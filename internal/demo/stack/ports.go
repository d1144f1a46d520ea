package stack

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
)

// The ports of the servers, counted from Config.PortBase.
const (
	exporterPort = iota
	prometheusPort
	alertmanagerPort
	postgresPort
	firstReplicaPort
)

// reservePorts reserves the ports from PortBase on. The error names those that are in use.
func (c Config) reservePorts() error {
	if c.PortBase == 0 {
		return nil
	}
	var problems []error
	for offset := range firstReplicaPort + c.Replicas {
		port := c.PortBase + offset
		free, err := freeport.Reserve(port)
		if err == nil && !free {
			err = fmt.Errorf("port %d is in use%s", port, listenerOf(port))
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("--port-base=%d: %w", c.PortBase, err))
		}
	}
	return errors.Join(problems...)
}

// port returns the port of a server. Without PortBase, it reserves a free one.
func (c Config) port(offset int) (int, error) {
	if c.PortBase == 0 {
		return freeport.Take()
	}
	return c.PortBase + offset, nil
}

// address returns the address of a server, with its port.
func (c Config) address(offset int) (string, error) {
	port, err := c.port(offset)
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), err
}

// listenerOf returns the process that listens on the TCP port, such as " by nginx (process 42)". It returns an empty
// string if that is unknown: on systems without /proc, and for processes of other users.
func listenerOf(port int) string {
	const listening = "0A"
	var sockets []string
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		content, _ := os.ReadFile(table)
		for line := range strings.Lines(string(content)) {
			f := strings.Fields(line)
			if len(f) > 9 && f[3] == listening && strings.HasSuffix(f[1], fmt.Sprintf(":%04X", port)) {
				sockets = append(sockets, "socket:["+f[9]+"]")
			}
		}
	}
	files, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, file := range files {
		target, _ := os.Readlink(file)
		if slices.Contains(sockets, target) {
			process := filepath.Dir(filepath.Dir(file))
			name, _ := os.ReadFile(filepath.Join(process, "comm"))
			return fmt.Sprintf(" by %s (process %s)", strings.TrimSpace(string(name)), filepath.Base(process))
		}
	}
	return ""
}
