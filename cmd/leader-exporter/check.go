package main

import (
	"context"
	"errors"
	"io/fs"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/exporter/targets"
)

// check polls each target once, prints the state of all locks, and returns the exit code for the worst one.
func (p *program) check(ctx context.Context) int {
	file, err := p.load()
	if err != nil {
		return p.invalid(err)
	}
	locks := targets.Poll(ctx, p.targets, file, p.pastTerms())
	if err := console.PrintLocks(p.stdout, p.output, locks); err != nil {
		return p.fail("check: write output: %v", err)
	}
	worst := exitOK
	for _, lock := range locks {
		worst = max(worst, exitCode(lock))
		why := lock.Why()
		switch {
		case why == "":
		case p.targets.File == "":
			p.fail("check: %s", why)
		default:
			p.fail("check: target %s: %s", lock.Target, why)
		}
	}
	return worst
}

// pastTerms reads the history file, if there is one. It shows in which databases the replicas elect a leader, even if
// none leads now. Without it, check can only miss some of them, so a damaged file is no reason to fail.
func (p *program) pastTerms() *history.Store {
	terms, err := history.Read(p.history.Path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.fail("warning: --history.path=%s: %v", p.history.Path, err)
	}
	return terms
}

// exitCode returns the exit code for the state of a lock.
func exitCode(lock status.Lock) int {
	switch {
	case lock.State == status.Unheld, lock.Doubt != "":
		return exitNoLeader
	case lock.State == status.Held:
		return exitOK
	case lock.State == status.Multiple:
		return exitMultiple
	default:
		return exitFailed
	}
}
