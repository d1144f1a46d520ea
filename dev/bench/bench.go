package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/build"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

// bench runs the parts and collects their results.
type bench struct {
	plan     plan
	progress io.Writer
	output   io.Writer
	page     string // the file in which to replace the tables, if any
	folder   string // for temporary files
	exporter string // path of the leader-exporter binary
	root     string // root of the main module
	released string // root of a copy of the baseline commit, which also has its leader-exporter
	template *pgserver.Template
	rows     []row // of the current part

	separateRun bool // whether only some parts run
}

// run runs the parts and reports each one as soon as it ends.
func (b *bench) run(ctx context.Context, wanted []part) (err error) {
	if b.folder, err = os.MkdirTemp("", "bench"); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(b.folder) }()
	if b.root, err = build.Root(ctx); err != nil {
		return err
	}
	if err := b.buildExporters(ctx); err != nil {
		return err
	}
	if b.template, err = pgserver.NewTemplate(ctx); err != nil {
		return err
	}
	defer func() { _ = b.template.Remove() }()
	stamp, err := b.stamp(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintln(b.output, stamp)
	about, err := b.machine(ctx)
	if err != nil {
		return err
	}
	if err := b.reportMachine(about); err != nil {
		return err
	}
	for _, p := range wanted {
		begin := time.Now()
		b.logf("measuring %s", p.name)
		if err := p.measure(ctx, b); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		b.logf("measured %s in %v", p.name, time.Since(begin).Round(time.Second))
		if err := b.reportTable(p.name); err != nil {
			return err
		}
		b.rows = nil
	}
	return nil
}

// reportMachine prints the paragraph about the machine. Only a run of all parts replaces it on the page.
func (b *bench) reportMachine(about string) error {
	fmt.Fprintln(b.output, about)
	if b.page == "" || b.separateRun {
		return nil
	}

	return replaceSection(b.page, "machine", about)
}

// reportTable prints the table of the current part, and replaces it on the page that has it.
func (b *bench) reportTable(name string) error {
	fmt.Fprintln(b.output, table(b.rows))
	if b.page == "" {
		return nil
	}

	return updatePages(b.page, name, table(forManual(b.rows)))
}

// buildExporters builds the exporter of the checkout, and that of the baseline commit.
func (b *bench) buildExporters(ctx context.Context) error {
	b.logf("building the exporter, and that of %s", build.Baseline)
	b.exporter, b.released = filepath.Join(b.folder, ours), filepath.Join(b.folder, "released")
	if err := os.Mkdir(b.released, 0o700); err != nil {
		return err
	}
	if err := build.WithBaseline(ctx, b.released, "./cmd/leader-exporter", ours); err != nil {
		return err
	}
	return build.Commands(ctx, b.folder)
}

// buildProgram builds a command of this directory with the libraries of the module, and returns its path.
func (b *bench) buildProgram(ctx context.Context, module, name string) (string, error) {
	program := filepath.Join(b.folder, name+"-"+filepath.Base(module))
	if out, err := exec.CommandContext(ctx, "go", "-C", module, "build", "-trimpath", "-o", program,
		filepath.Join(b.root, "dev", "bench", name, "main.go")).CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", name, err, out)
	}
	return program, nil
}

// install builds an alternative, with its own dependencies.
func (b *bench) install(ctx context.Context, program string) error {
	b.logf("building %s", program)
	cmd := exec.CommandContext(ctx, "go", "install", program)
	cmd.Env = append(os.Environ(), "GOBIN="+b.folder)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", program, err, out)
	}
	return nil
}

func (b *bench) logf(format string, args ...any) {
	fmt.Fprintf(b.progress, "bench: "+format+"\n", args...)
}

// add adds rows to the table. It fails if a measurement has no samples.
func (b *bench) add(rows ...row) error {
	for _, r := range rows {
		if len(r.ours) == 0 || r.alternative != "" && len(r.theirs) == 0 {
			return fmt.Errorf("%s, compared with %q: no samples", r.what, r.alternative)
		}
		b.rows = append(b.rows, r)
	}
	return nil
}

// server starts a PostgreSQL server that has room for this number of locks.
func (b *bench) server(ctx context.Context, locks int) (*pgserver.Server, error) {
	return pgserver.Start(ctx, b.template, serverOptions(locks))
}

// serverOptions allows enough connections for every part, and this number of locks.
func serverOptions(locks int) pgserver.Options {
	const connections = 700
	return pgserver.Options{Settings: map[string]string{
		"max_connections": fmt.Sprint(connections), "max_locks_per_transaction": fmt.Sprint(64 + 2*locks/connections),
		"autovacuum": "off", "shared_buffers": "64MB",
	}}
}

// connect opens a connection with this application name. The caller closes it.
func connect(ctx context.Context, server *pgserver.Server, name string) (*pgx.Conn, error) {
	config, err := pgx.ParseConfig(server.DSN("postgres"))
	if err != nil {
		return nil, err
	}
	config.RuntimeParams["application_name"] = name
	return pgx.ConnectConfig(ctx, config)
}

// pause waits for d or until ctx is done.
func pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-timer.C:
		return nil
	}
}

// moment returns a random time in part n of an interval with count equal parts. So even a few samples cover the whole
// interval, and none is in step with it.
func moment(interval time.Duration, n, count int) time.Duration {
	return (time.Duration(n)*interval + rand.N(interval)) / time.Duration(count)
}

// patience is how long eventually waits. With a million locks, the exporter finds a leader after more than a minute.
const patience = 5 * time.Minute

// eventually waits until the condition is true. The event describes it in the error.
func eventually(ctx context.Context, event string, condition func() bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, patience, fmt.Errorf("waited %v for this: %s", patience, event))
	defer cancel()
	for !condition() {
		if err := pause(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}
