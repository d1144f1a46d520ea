package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// chartLimit is the memory limit in the default values of the Helm chart, in MiB.
const chartLimit = 256

// patientPolls keeps a busy machine from making targets fail.
const patientPolls = "--poll.timeout=1m"

// writeHistory writes a history file in which the targets take turns to change their leader, once a minute. Each term
// has a different holder, as after a rollout. A handover follows each term, and every tenth has ten gaps as well.
func (b *bench) writeHistory(terms int) (string, error) {
	file, err := os.Create(filepath.Join(b.folder, "history"))
	if err != nil {
		return "", err
	}
	w, length := bufio.NewWriter(file), time.Duration(b.plan.targets)*time.Minute
	first := time.Now().Add(-length - time.Duration(terms)*time.Minute).UTC().Truncate(time.Microsecond)
	for n := range terms {
		at := func(d time.Duration) string {
			return first.Add(time.Duration(n)*time.Minute + d).Format(time.RFC3339Nano)
		}
		const gap = `{"start":%q,"end":%q,"cause":%q}`
		var gaps []string
		for i := time.Duration(1); i <= 10 && n/b.plan.targets%10 == 0; i++ {
			gaps = append(gaps, fmt.Sprintf(gap, at(i*length/12), at(i*length/12+length/24), "silent"))
		}
		gaps = append(gaps, fmt.Sprintf(gap, at(length-2*time.Second), at(length-time.Second), "handover"))
		fmt.Fprintf(w, `{"target":"t%d","datname":"postgres","lock":"background-leader","key":"1886156915/1","pid":%d,`+
			`"visible":true,"application_name":"background-leader/api-7d9f8c6b5d-%05x","usename":"app",`+
			`"client_addr":"10.%d.%d.%d","backend_start":%q,"started_after":%q,"start":%q,"last_seen":%q,"end":%q,`+
			`"system_identifier":"7723350214535315531","server_start":%q,"gaps":[%s]}`+"\n",
			n%b.plan.targets, 1000+n, n, n>>16, n>>8&255, n&255, at(-time.Minute), at(-time.Second), at(0),
			at(length-3*time.Second), at(length-2*time.Second), first.Add(-time.Hour).Format(time.RFC3339Nano),
			strings.Join(gaps, ","))
	}
	return file.Name(), errors.Join(w.Flush(), file.Close())
}

// measureMemory compares the memory of an exporter that has many targets and a full history with that of the release.
func measureMemory(ctx context.Context, b *bench) error {
	bed, err := b.newTestbed(ctx, "", 0, 0)
	if err != nil {
		return err
	}
	defer bed.close(context.WithoutCancel(ctx))
	release, alone, both := filepath.Join(b.released, ours), samplesByName{}, samplesByName{}
	for range b.plan.rounds {
		for _, program := range []string{b.exporter, release} {
			exporter, check, err := b.peaks(ctx, bed, program)
			if err != nil {
				return err
			}
			alone.add(program, exporter)
			both.add(program, exporter+check)
		}
	}
	return cmp.Or(b.add(row{
		what: fmt.Sprintf("Peak memory, %d servers and %d terms", b.plan.targets, b.plan.terms), unit: "MiB",
		ours: alone[b.exporter], alternative: released, theirs: alone[release], maxRatio: 1.15,
	}), b.add(row{
		what: "The same, plus that of `check`", unit: "MiB",
		ours: both[b.exporter], alternative: released, theirs: both[release], maxValue: chartLimit,
	}))
}

// peaks returns the peak memory of an exporter that answers scrapes and an open status page, and that of a check.
func (b *bench) peaks(ctx context.Context, bed *testbed, program string) (exporter, check float64, err error) {
	file, err := b.writeHistory(b.plan.terms)
	if err != nil {
		return 0, 0, err
	}
	if err := b.startTargets(ctx, bed, program, b.plan.targets, "--history.path="+file, patientPolls); err != nil {
		return 0, 0, err
	}
	client := newScraper()
	for range b.plan.views {
		for _, url := range []string{strings.TrimSuffix(bed.url, "metrics"), bed.url} {
			if _, _, err := client.scrape(ctx, url); err != nil {
				return 0, 0, err
			}
		}
		if err := pause(ctx, b.plan.refresh); err != nil {
			return 0, 0, err
		}
	}
	if exporter, err = peakMiB(bed.exporter.PID()); err != nil {
		return 0, 0, err
	}
	if err := bed.stopExporter(ctx); err != nil { // the server has no connections for both
		return 0, 0, err
	}
	check, err = b.peakOfCheck(ctx, bed, program, file)
	return exporter, check, err
}

// peakOfCheck returns the peak memory of a check of all databases, which needs the history.
func (b *bench) peakOfCheck(ctx context.Context, bed *testbed, program, history string) (float64, error) {
	targets, err := b.writeTargets(bed.server.DSN("postgres"), b.plan.targets, `databases: ["*"]`)
	if err != nil {
		return 0, err
	}
	if err := bed.awaitNoExporter(ctx); err != nil {
		return 0, err
	}
	used, _, err := runToEnd(ctx, program, "check", "--config.file="+targets, "--history.path="+history, patientPolls)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 {
		err = nil // the leader of the testbed is silent
	}
	return used.peak, cmp.Or(err, bed.awaitNoExporter(ctx))
}

// awaitNoExporter waits until only the two sessions of the testbed are left.
func (bed *testbed) awaitNoExporter(ctx context.Context) error {
	return eventually(ctx, "the sessions of the exporter end", func() (isOver bool) {
		const query = "SELECT count(*) = 2 FROM pg_stat_activity WHERE backend_type = 'client backend'"
		return bed.admin.QueryRow(ctx, query).Scan(&isOver) == nil && isOver
	})
}

// The operations whose cost must grow no faster than the history.
const (
	loading     = "Start with a history"
	exportFile  = "`terms --limit=0` from the file"
	exportByAPI = "`terms --limit=0` from the exporter"
)

// measureHistory compares the cost of a full history with that of a tenth.
func measureHistory(ctx context.Context, b *bench) error {
	bed, err := b.newTestbed(ctx, "", 0, 0)
	if err != nil {
		return err
	}
	defer bed.close(context.WithoutCancel(ctx))
	many, few := b.plan.terms, b.plan.terms/10
	got := map[int]samplesByName{many: {}, few: {}}
	for range b.plan.rounds {
		for _, terms := range []int{many, few} {
			costs, err := b.costsOfHistory(ctx, bed, terms)
			if err != nil {
				return err
			}
			for operation, used := range costs {
				got[terms].add(operation+": CPU time", milliseconds(used.cpu))
				got[terms].add(operation+": peak memory", used.peak)
			}
		}
	}
	for _, operation := range []string{loading, exportFile, exportByAPI} {
		for _, r := range []row{{what: ": CPU time", unit: "ms"}, {what: ": peak memory", unit: "MiB"}} {
			name := operation + r.what
			err = cmp.Or(err, b.add(row{
				what: fmt.Sprintf("%s, %d terms", name, many), unit: r.unit, ours: got[many][name],
				alternative: fmt.Sprintf("%d terms", few), theirs: got[few][name],
				maxRatio: 20, // linear growth gives about 10, and quadratic growth 100
			}))
		}
	}
	return err
}

// costsOfHistory returns the cost of each operation for a history with this number of terms.
func (b *bench) costsOfHistory(ctx context.Context, bed *testbed, terms int) (map[string]cost, error) {
	file, err := b.writeHistory(terms)
	if err != nil {
		return nil, err
	}
	export := func(source string) (cost, error) {
		used, out, err := runToEnd(ctx, b.exporter, "terms", "--limit=0", source)
		// At the limit, the term of the testbed's leader displaces one term of each lock.
		if got := bytes.Count(out, []byte("\n")); err == nil && got <= terms-b.plan.targets {
			err = fmt.Errorf("terms %s printed %d lines for %d terms", source, got, terms)
		}
		return used, err
	}
	fromFile, err := export("--history.path=" + file)
	if err != nil {
		return nil, err
	}
	written, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	if err := b.startTargets(ctx, bed, b.exporter, 1, "--history.path="+file); err != nil {
		return nil, err
	}
	if err := eventually(ctx, "the exporter replaces its history file", func() bool {
		now, err := os.Stat(file)
		return err == nil && !os.SameFile(written, now)
	}); err != nil {
		return nil, err
	}
	started, err := costOf(bed.exporter.PID())
	if err != nil {
		return nil, err
	}
	client, err := export("--url=" + strings.TrimSuffix(bed.url, "/metrics"))
	if err != nil {
		return nil, err
	}
	served, err := costOf(bed.exporter.PID())
	return map[string]cost{
		loading: started, exportFile: fromFile,
		exportByAPI: {cpu: client.cpu + served.cpu - started.cpu, peak: client.peak + served.peak},
	}, cmp.Or(err, bed.stopExporter(ctx))
}

// cost is what a process has used.
type cost struct {
	cpu  time.Duration
	peak float64 // resident memory in MiB
}

func costOf(pid int) (used cost, err error) {
	if used.cpu, err = cpuOf(pid); err == nil {
		used.peak, err = peakMiB(pid)
	}
	return used, err
}

// runToEnd runs a program, and returns its cost and its output. It reads the peak memory every millisecond, because
// the one that the kernel reports at the end includes the memory of this process.
func runToEnd(ctx context.Context, program string, args ...string) (used cost, output []byte, err error) {
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		return used, nil, err
	}
	ended := make(chan error)
	go func() { ended <- cmd.Wait() }()
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for {
		if peak, err := peakMiB(cmd.Process.Pid); err == nil {
			used.peak = peak
		}
		select {
		case <-ticker.C:
		case err := <-ended:
			if err != nil {
				err = fmt.Errorf("%v: %w\n%.1000s", cmd, err, &out)
			}
			used.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			return used, out.Bytes(), err
		}
	}
}
