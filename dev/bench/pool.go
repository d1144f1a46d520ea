package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"sync"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

// poolProgram is a build of the command fullpool, with its results.
type poolProgram struct {
	path              string
	share, wait, slow samples
}

// measurePool measures what background work and the service's requests do to each other on one pool.
func measurePool(ctx context.Context, b *bench) error {
	today, last := &poolProgram{}, &poolProgram{}
	var errs [2]error
	today.path, errs[0] = b.buildProgram(ctx, b.root, "fullpool")
	last.path, errs[1] = b.buildProgram(ctx, b.released, "fullpool")
	if err := errors.Join(errs[:]...); err != nil {
		return err
	}
	server, err := b.server(ctx, 0)
	if err != nil {
		return err
	}
	defer func() { _ = server.Close() }()
	jobs := fmt.Sprint(2 * b.plan.targets)
	for range b.plan.rounds {
		var running sync.WaitGroup
		for i, p := range []*poolProgram{today, last} { // they mostly sleep
			running.Go(func() {
				errs[i] = p.run(ctx, server, fmt.Sprint("pool", i), "full", (b.plan.minute / 2).String(), &p.share, &p.wait)
			})
		}
		running.Wait()
		if err := errors.Join(append(errs[:], today.run(ctx, server, "pool", "due", jobs, &today.slow),
			last.run(ctx, server, "pool", "due", jobs, &last.slow))...); err != nil {
			return err
		}
	}
	return cmp.Or(b.add(row{
		what: "A full pool: due times of a short job that get a run", unit: "%", ours: today.share,
		alternative: released, theirs: last.share, minValue: 90,
	}), b.add(row{
		what: "A full pool: mean wait of a request", unit: "ms", ours: today.wait,
		alternative: released, theirs: last.wait, maxRatio: 1.3,
	}), b.add(row{
		what: jobs + " jobs are due together: 99th percentile of the requests' wait", unit: "ms", ours: today.slow,
		alternative: released, theirs: last.slow, maxRatio: 2,
	}))
}

// run runs one case in a new database, and appends each number that it prints to one of the results.
func (p *poolProgram) run(ctx context.Context, server *pgserver.Server, database, name, size string,
	results ...*samples,
) error {
	if err := cmp.Or(server.Exec(ctx, "postgres", "DROP DATABASE IF EXISTS "+database+" WITH (FORCE)"),
		server.Exec(ctx, "postgres", "CREATE DATABASE "+database)); err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, p.path, server.DSN(database), name, size).CombinedOutput()
	var values []any
	for _, result := range results {
		*result = append(*result, 0)
		values = append(values, &(*result)[len(*result)-1])
	}
	if _, errScan := fmt.Sscan(string(out), values...); err != nil || errScan != nil {
		return fmt.Errorf("fullpool: %w\n%s", cmp.Or(err, errScan), out)
	}
	return nil
}
