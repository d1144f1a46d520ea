package main

import (
	"context"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/targets"
)

// watch prints a line for each change of a lock's state until ctx ends. It returns the exit code.
func (p *program) watch(ctx context.Context) int {
	file, err := p.load()
	if err == nil {
		err = targets.Watch(ctx, p.targets, file, p.pastLeaders(file), console.NewChangePrinter(p.stdout, p.output).Print)
	}
	if err != nil {
		return p.invalid(err)
	}
	return exitOK
}
