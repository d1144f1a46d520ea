package main

import (
	"bufio"
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const lastRelease = "1969adb"

//go:embed replica/main.go
var replicaSource []byte

var errNoCommit = errors.New("git does not find that commit here, as in a shallow clone or a source archive")

// buildRelease builds a replica of the commit in the folder. It returns the way in which that replica is in one
// election with one of the checkout.
func buildRelease(ctx context.Context, commit, folder string) (way, error) {
	out, err := exec.CommandContext(ctx, "git", "rev-parse", "--show-toplevel", "--verify", "--end-of-options",
		commit+"^{commit}").Output()
	if err != nil {
		return way{}, errNoCommit
	}
	root, hash, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	program := filepath.Join(folder, "proof-replica")
	if err := os.WriteFile(program+".go", replicaSource, 0o600); err != nil {
		return way{}, err
	}
	for _, args := range [][]string{
		{"git", "-C", root, "archive", "--output", program + ".tar", hash},
		{"tar", "-C", folder, "-xf", program + ".tar"},
		{"go", "-C", folder, "build", "-o", program, program + ".go"},
	} {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		if out, err := cmd.CombinedOutput(); err != nil {
			return way{}, fmt.Errorf("build a replica of %s: %v: %w\n%s", commit, cmd, err, out)
		}
	}
	return way{
		name: "`leader.BeginFunc`, in turns with release " + commit, isGuarded: true,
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
	return fmt.Errorf("the replica of the release ended early: %v\n%s", cmd.ProcessState, &stderr)
}
