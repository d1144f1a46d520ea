package main

import (
	"cmp"
	"context"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/locklist"
)

// listLocks prints the advisory locks of each server, and returns the exit code.
func (p *program) listLocks(ctx context.Context) int {
	file, err := p.load()
	if err != nil {
		return p.invalid(err)
	}
	servers := locklist.Read(ctx, file.Targets, cmp.Or(p.targets.PollTimeout, file.PollTimeout))
	if err := console.PrintLockList(p.stdout, p.output, servers); err != nil {
		return p.fail("locks: write output: %v", err)
	}
	code := exitOK
	for _, server := range servers {
		prefix := "locks"
		if p.targets.File != "" {
			prefix += ": target " + strings.Join(server.Targets, ", ")
		}
		switch {
		case server.Error != "":
			code = p.fail("%s: %s", prefix, server.Error)
		case server.InRecovery:
			code = p.fail("%s: the server is a hot standby, which does not know the locks of the primary", prefix)
		case len(server.Locks) == 0 && p.output != "json":
			p.warn("%s: no advisory lock is held on this server: try again while your service works. "+
				"If it is working now, it holds no lock on this server", prefix)
		}
		for _, hidden := range server.Hidden {
			p.warn("%s: hint: %s", prefix, hidden)
		}
	}
	return code
}
