package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/perf/benchfmt"
	"k8s.io/client-go/tools/leaderelection"
)

// goBenchmarks runs the Go benchmarks of a package. It returns their results by name and unit, with times in seconds.
func (b *bench) goBenchmarks(ctx context.Context, folder, pattern string) (map[[2]string]samples, error) {
	cmd := exec.CommandContext(ctx, "go", "-C", b.root, "test", "-run", "^$", "-bench", pattern, "-benchtime",
		b.plan.benchTime,
		"-count", fmt.Sprint(b.plan.rounds), "./"+folder)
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

// measurePoll compares a poll with SELECT 1 on the same connection, and with a poll of the earlier release.
func measurePoll(ctx context.Context, b *bench) error {
	earlier := bench{plan: b.plan, root: b.released}
	found, err := b.goBenchmarks(ctx, "lockwatch", "^BenchmarkPoll$")
	theirs, theirErr := earlier.goBenchmarks(ctx, "lockwatch", "^BenchmarkPoll$")
	if err := cmp.Or(err, theirErr); err != nil {
		return err
	}
	poll := [2]string{"Poll", "poll-sec"}
	return cmp.Or(b.add(row{
		what: "one poll, 0 locks", unit: "µs", ours: scale(found[poll], 1e6),
		alternative: "SELECT 1", theirs: scale(found[[2]string{"Poll", "select1-sec"}], 1e6), maxRatio: 8,
	}), b.add(row{
		what: "one poll, 0 locks", unit: "µs", ours: scale(found[poll], 1e6),
		alternative: released, theirs: scale(theirs[poll], 1e6), maxRatio: 1.2,
	}))
}

// measureGuard compares a guarded transaction with the same one that has a SELECT 1 in place of the guard.
func measureGuard(ctx context.Context, b *bench) error {
	found, err := b.goBenchmarks(ctx, "leader", "^BenchmarkGuard$")
	if err != nil {
		return err
	}
	return b.add(row{
		what: "a guarded transaction", unit: "µs", means: "Commit a transaction only while the replica leads.",
		ours:        scale(found[[2]string{"Guard", "guarded-sec"}], 1e6),
		alternative: "with SELECT 1 instead", theirs: scale(found[[2]string{"Guard", "select1-sec"}], 1e6), maxRatio: 1.2,
	})
}

// measureElector compares the methods that applications call most often.
func measureElector(ctx context.Context, b *bench) error {
	found, err := b.goBenchmarks(ctx, "leader", "^Benchmark(IsLeader|Do|Term)$")
	if err != nil {
		return err
	}
	clientGo, err := b.benchmarkClientGo()
	if err != nil {
		return err
	}
	of := func(name string) samples { return scale(found[[2]string{name, "sec/op"}], 1e9) }
	for _, method := range []struct {
		what, means, ours, alternative string
		theirs                         samples
		maxRatio                       float64
	}{
		{
			"IsLeader on the leader", "Call `IsLeader` on the leader.", "IsLeader/leader", "bool under a mutex",
			of("IsLeader/mutex"), 0,
		},
		{"IsLeader on a standby", "", "IsLeader/standby", "bool under a mutex", of("IsLeader/mutex"), 0},
		{"IsLeader on a standby", "", "IsLeader/standby", "client-go", clientGo, 0},
		{
			"Do on the leader", "Start and end a job with `Do` on the leader.", "Do/leader", "bool under a mutex",
			of("Do/leader,_mutex"), 0,
		},
		{
			"Do on a standby", "Find with `Do` that this replica does not lead.", "Do/standby", "bool under a mutex",
			of("Do/standby,_mutex"), 5,
		},
		{"Term and cancel on the leader", "", "Term/leader", "context.WithCancelCause", of("Term/plain_context"), 0},
		{"Term on a standby", "", "Term/standby", "context.WithCancelCause", of("Term/plain_context"), 0},
	} {
		err := b.add(row{
			what: method.what, unit: "ns", means: method.means, ours: of(method.ours),
			alternative: method.alternative, theirs: method.theirs,
			maxRatio: method.maxRatio,
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// benchmarkClientGo measures IsLeader of client-go. It has no equivalent of Do and Term.
func (b *bench) benchmarkClientGo() (took samples, err error) {
	elector, err := leaderelection.NewLeaderElector(newLease().forReplica("a").config(time.Second, func() {}, func() {}))
	if err != nil {
		return nil, err
	}
	for range b.plan.rounds {
		result := testing.Benchmark(func(b *testing.B) {
			for b.Loop() {
				elector.IsLeader()
			}
		})
		took = append(took, cmp.Or(float64(result.T.Nanoseconds())/float64(max(1, result.N)), 1))
	}
	return took, nil
}
