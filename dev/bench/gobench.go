package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/perf/benchfmt"
)

// goBenchmarks runs the Go benchmarks of a package. It returns their results by name and unit, with times in seconds.
func (b *bench) goBenchmarks(ctx context.Context, folder, pattern string) (map[[2]string]samples, error) {
	cmd := exec.CommandContext(ctx, "go", "-C", filepath.Join(b.root, folder), "test", "-vet=off", "-run", "^$",
		"-bench", pattern, "-benchtime", b.plan.benchTime, "-count", fmt.Sprint(b.plan.rounds))
	out, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", strings.Join(cmd.Args, " "), err, out)
	}
	found := make(map[[2]string]samples)
	reader := benchfmt.NewReader(bytes.NewReader(out), folder)
	for reader.Scan() {
		result, ok := reader.Result().(*benchfmt.Result)
		if !ok {
			continue
		}
		base, parts := result.Name.Parts()
		name := string(base)
		for _, part := range parts {
			if part[0] == '/' { // not the number of CPUs
				name += string(part)
			}
		}
		for _, value := range result.Values {
			key := [2]string{name, value.Unit}
			found[key] = append(found[key], value.Value)
		}
	}
	return found, reader.Err()
}

// scale multiplies the samples by factor.
func scale(s samples, factor float64) samples {
	scaled := make(samples, len(s))
	for i, v := range s {
		scaled[i] = v * factor
	}
	return scaled
}

// measureGuard compares a guarded transaction with the same one that has a SELECT 1 in place of the guard.
func measureGuard(ctx context.Context, b *bench) error {
	found, err := b.goBenchmarks(ctx, "leader", "^BenchmarkGuard$")
	if err != nil {
		return err
	}
	return b.add(row{
		what: "A guarded transaction", unit: "µs",
		ours:        scale(found[[2]string{"Guard", "guarded-sec"}], 1e6),
		alternative: "SELECT 1 instead of the guard", theirs: scale(found[[2]string{"Guard", "select1-sec"}], 1e6),
		maxRatio: 1.5,
	})
}

// measureElector compares the methods that applications call most often.
func measureElector(ctx context.Context, b *bench) error {
	found, err := b.goBenchmarks(ctx, "leader", "^Benchmark(IsLeader|Do)$")
	if err != nil {
		return err
	}
	of := func(name string) samples { return scale(found[[2]string{name, "sec/op"}], 1e9) }
	add := func(what, ours, theirs string, maxRatio float64) error {
		return b.add(row{
			what: what, unit: "ns", ours: of(ours), alternative: "bool under a mutex", theirs: of(theirs), maxRatio: maxRatio,
		})
	}
	return cmp.Or(
		add("`IsLeader` on the leader", "IsLeader/leader", "IsLeader/mutex", 0),
		add("`Do` on the leader", "Do/leader", "Do/leader,_mutex", 0),
		add("`Do` on a standby", "Do/standby", "Do/standby,_mutex", 5),
	)
}

// measureRules compares what the shipped alert rules cost Prometheus with those of the baseline.
func measureRules(ctx context.Context, b *bench) error {
	found, err := b.goBenchmarks(ctx, "dev/tools/prometheus3", "^BenchmarkRules$")
	if err != nil {
		return err
	}
	return b.add(row{
		what: "Samples that the rules load per minute", ours: found[[2]string{"Rules/today", "samples/min"}],
		alternative: released, theirs: found[[2]string{"Rules/released", "samples/min"}], maxRatio: 1.05,
	})
}
