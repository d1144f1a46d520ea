package main

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

func TestTableNamesOnlyMissedTargets(t *testing.T) {
	got := table([]row{
		{what: "poll", unit: "µs", ours: samples{300, 10, 20}, alternative: "ping", theirs: samples{4, 6}, maxRatio: 8},
		{what: "scrape", unit: "µs", ours: samples{9}, alternative: "SELECT 1", theirs: samples{1}, maxRatio: 8},
		{what: "share", unit: "%", ours: samples{2, 3}, maxValue: 2},
		{what: "conns", ours: samples{0}, alternative: "x", theirs: samples{0}, maxValue: 1},
		{what: "runs", unit: "%", ours: samples{80}, minValue: 90},
	})
	const want = `| measurement | result | compared with | its result | ratio |
|---|---|---|---|---|
| poll | 20.0 µs (10.0 to 300) | ping | 5.00 µs (4.00 to 6.00) | 4.00 |
| scrape | 9.00 µs | SELECT 1 | 1.00 µs | 9.00 |
| conns | 0 | x | 0 |  |

| measurement | result |
|---|---|
| share | 2.50 % (2.00 to 3.00) |
| runs | 80.0 % |

**Missed:** scrape: ratio 9.00 to SELECT 1, want at most 8.00.

**Missed:** share: 2.50 %, want at most 2.00.

**Missed:** runs: 80.0 %, want at least 90.0.
`
	if got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

func TestTableHasNoEmptyColumnsAndNoEmptyRanges(t *testing.T) {
	got := table([]row{
		{what: "equal", ours: samples{20, 20, 20}},
		{what: "equal when rounded", unit: "ms", ours: samples{100.1, 100.2, 100.3}},
		{what: "one end differs", unit: "ms", ours: samples{95.5, 115, 115}},
	})
	const want = `| measurement | result |
|---|---|
| equal | 20.0 |
| equal when rounded | 100 ms |
| one end differs | 115 ms (95.5 to 115) |
`
	if got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

func TestTableShowsAResultOnceForAllItsAlternatives(t *testing.T) {
	got := table([]row{
		{what: "poll", ours: samples{2}, alternative: "a", theirs: samples{1}},
		{what: "poll", ours: samples{2}, alternative: "b", theirs: samples{4}, maxRatio: 0.1},
		{what: "poll", ours: samples{3}, alternative: "c", theirs: samples{1}},
		{what: "scrape", ours: samples{3}, alternative: "c", theirs: samples{1}},
	})
	const want = `| measurement | result | compared with | its result | ratio |
|---|---|---|---|---|
| poll | 2.00 | a | 1.00 | 2.00 |
|  |  | b | 4.00 | 0.5 |
| poll | 3.00 | c | 1.00 | 3.00 |
| scrape | 3.00 | c | 1.00 | 3.00 |

**Missed:** poll: ratio 0.5 to b, want at most 0.1.
`
	if got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

func TestPageHasNoTargetAndNoComparisonWithARelease(t *testing.T) {
	got := table(forManual([]row{
		{what: "poll", ours: samples{2}, alternative: "ping", theirs: samples{1}},
		{what: "poll", ours: samples{2}, alternative: released, theirs: samples{1}},
		{what: "crash", unit: "s", ours: samples{0.01, 0.52, 1}, alternative: "lease", theirs: samples{5.74}, isRough: true},
		{what: "memory", unit: "MiB", ours: samples{3}, alternative: released, theirs: samples{1}, maxRatio: 1, maxValue: 2},
	}))
	const want = `---|
| poll | 2.00 | ping | 1.00 | 2.00 |
| crash | 0.5 s | lease | 5.7 s | 0.09 |

| measurement | result |
|---|---|
| memory | 3.00 MiB |
`
	if !strings.HasSuffix(got, want) {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

func TestAddRejectsRowsWithoutSamples(t *testing.T) {
	b := &bench{progress: t.Output()}
	for _, r := range []row{{what: "a"}, {what: "a", ours: samples{1}, alternative: "b"}} {
		if err := b.add(r); err == nil {
			t.Errorf("%+v was accepted", r)
		}
	}
}

func TestMomentsCoverTheInterval(t *testing.T) {
	for n := range 4 {
		a, b := moment(4*time.Hour, n, 4), moment(4*time.Hour, n, 4)
		if a == b || int(a.Hours()) != n {
			t.Errorf("moments %v and %v, want different ones in hour %d", a, b, n)
		}
	}
}

func TestCPUOf(t *testing.T) {
	before, err := cpuOf(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	worked := 0
	for begin := time.Now(); time.Since(begin) < 50*time.Millisecond; {
		worked++
	}
	if after, err := cpuOf(os.Getpid()); err != nil || after <= before {
		t.Errorf("CPU time is %v, then %v after %d iterations (error: %v)", before, after, worked, err)
	}
	if _, err := cpuOf(1 << 30); err == nil {
		t.Error("cpuOf returned no error for a process that does not exist")
	}
}

// A replica can only update the lease if it has read the latest version. Otherwise two replicas could lead.
func TestLeaseRejectsOutdatedUpdates(t *testing.T) {
	l := newLease()
	a, b := l.forReplica("a"), l.forReplica("b")
	ctx := t.Context()
	for _, s := range []*replicaLease{a, b} {
		if _, _, err := s.Get(ctx); err == nil {
			t.Error("Get returned a lease before it was created")
		}
	}
	if err := a.Create(ctx, resourcelock.LeaderElectionRecord{HolderIdentity: "a"}); err != nil {
		t.Fatal(err)
	}
	if err := b.Create(ctx, resourcelock.LeaderElectionRecord{HolderIdentity: "b"}); err == nil {
		t.Error("b replaced the lease that a created")
	}
	a.disconnect()
	bounded, cancel := context.WithTimeout(ctx, time.Millisecond)
	defer cancel()
	if err := a.Update(bounded, resourcelock.LeaderElectionRecord{}); err == nil {
		t.Error("a disconnected replica updated the lease")
	}
	if record, _, err := b.Get(ctx); err != nil || record.HolderIdentity != "a" {
		t.Errorf("%+v, %v", record, err)
	}
}

func TestShareSince(t *testing.T) {
	earlier, later := polls{seconds: 1, end: 100}, polls{seconds: 1.2, end: 110}
	if got := later.shareSince(earlier); got < 1.999 || got > 2.001 {
		t.Errorf("0.2 s of 10 s: %v %%, want 2", got)
	}
	if got := earlier.shareSince(earlier); got != 0 {
		t.Errorf("without a poll: %v %%, want 0", got)
	}
}
