package main

import (
	"bufio"
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/plexsphere/leader-exporter/internal/testing/build"
)

//go:embed replica/main.go
var replicaSource []byte

// buildBaseline builds a replica of the baseline in the folder. It returns the way in which that replica is in one
// election with one of the checkout.
func buildBaseline(ctx context.Context, folder string) (way, error) {
	program := filepath.Join(folder, "proof-replica")
	if err := os.WriteFile(program+".go", replicaSource, 0o600); err != nil {
		return way{}, err
	}
	if err := build.WithBaseline(ctx, folder, program+".go", program); err != nil {
		return way{}, err
	}
	return way{
		name: "`leader.BeginFunc`, in turns with commit " + build.Baseline, isGuarded: true,
		campaign: func(ctx context.Context, r *replica) error { return elect(ctx, r, guarded) },
		rival:    func(ctx context.Context, r *replica) error { return runProcess(ctx, r, program) },
	}, nil
}

// runProcess runs the command replica until ctx ends, and numbers its terms.
func runProcess(ctx context.Context, r *replica, program string) error {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program)
	cmd.Stderr = &stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	input := json.NewEncoder(stdin)
	err = input.Encode(map[string]any{
		"DSN": r.pool.Config().ConnString(), "Schema": schema, "Proxy": r.proxy.Addr(), "Lock": lockNumber,
		"Writers": writers, "Interval": r.interval, "Overrun": overrun * r.interval,
	})
	for terms := bufio.NewScanner(stdout); err == nil && terms.Scan(); {
		err = input.Encode(r.beginTerm())
	}
	if _ = cmd.Wait(); ctx.Err() != nil {
		return nil //nolint:nilerr // the trial is over
	}
	return fmt.Errorf("the replica of the baseline ended early: %v\n%s", cmd.ProcessState, &stderr)
}
