// Package pgbouncer runs temporary PgBouncers in front of the servers of package pgserver.
//
// PgBouncer refuses to run as root. So if the caller is root, it runs as the user postgres, else as the current user.
// It listens on the loopback interface, accepts the user postgres without a password, and forwards every database. It
// ends when the calling process ends.
package pgbouncer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

const (
	program = "pgbouncer"

	startTimeout = 30 * time.Second
	probeEvery   = 20 * time.Millisecond
)

// Options configures a PgBouncer.
type Options struct {
	// Server is the server behind the PgBouncer. Required. It must be running.
	Server *pgserver.Server
	// Mode is the pool_mode: "session", "transaction" or "statement". Empty means "session".
	Mode string
	// PoolSize is the maximum number of server connections per database. Zero means PgBouncer's default of 20.
	PoolSize int
	// Users are further users that it accepts without a password.
	Users []string
	// Settings are further settings of the section [pgbouncer]. They override those that this package sets. Do not set
	// listen_addr or listen_port.
	Settings map[string]string
}

// Bouncer is a running PgBouncer. DSN, Admin and Show are safe for concurrent use. Reload and Close are not.
type Bouncer struct {
	opts    Options
	folder  string
	port    int
	process *child.Child
}

// Start starts a PgBouncer and waits until a connection through it works, for at most 30 s. Stop it with Close.
func Start(ctx context.Context, opts Options) (*Bouncer, error) {
	executable, err := find("/usr/sbin")
	if err != nil {
		return nil, fmt.Errorf("pgbouncer: start: %w", err)
	}
	as, err := pgserver.Owner()
	if err != nil {
		return nil, fmt.Errorf("pgbouncer: start: %w", err)
	}
	b := &Bouncer{opts: opts}
	if err := b.start(ctx, executable, as); err != nil {
		return nil, errors.Join(fmt.Errorf("pgbouncer: start: %w", err), b.Close())
	}
	return b, nil
}

// DSN returns the connection string of a database through the PgBouncer, for the superuser. The database "pgbouncer" is
// the admin console.
func (b *Bouncer) DSN(database string) string {
	return fmt.Sprintf("postgres://postgres@127.0.0.1:%d/%s?sslmode=disable", b.port, database)
}

// Admin runs a command of the admin console, such as PAUSE or RESUME, and waits until it is done.
func (b *Bouncer) Admin(ctx context.Context, command string) error {
	if _, err := run(ctx, b.DSN("pgbouncer"), command); err != nil {
		return fmt.Errorf("pgbouncer: run %s: %w", command, err)
	}
	return nil
}

// Show returns a table of the admin console, such as POOLS. Each row maps the names of the columns to their values.
func (b *Bouncer) Show(ctx context.Context, table string) ([]map[string]string, error) {
	results, err := run(ctx, b.DSN("pgbouncer"), "SHOW "+table)
	if err != nil {
		return nil, fmt.Errorf("pgbouncer: show %s: %w", table, err)
	}
	var rows []map[string]string
	for _, values := range results[0].Rows {
		row := make(map[string]string)
		for i, field := range results[0].FieldDescriptions {
			row[field.Name] = string(values[i])
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// Reload changes the pool mode, also for clients that are connected, and waits until the change is active.
func (b *Bouncer) Reload(ctx context.Context, mode string) error {
	b.opts.Mode = mode
	if err := b.configure(); err != nil { // RELOAD ignores an invalid mode
		return fmt.Errorf("pgbouncer: reload: %w", err)
	}
	return b.Admin(ctx, "RELOAD")
}

// Close kills the PgBouncer and deletes its files. A second Close does nothing.
func (b *Bouncer) Close() error {
	var err error
	if b.process != nil {
		// Since version 1.23, PgBouncer answers SIGTERM by waiting for its clients.
		err = b.process.Stop(context.Background(), syscall.SIGKILL)
	}
	return errors.Join(err, os.RemoveAll(b.folder))
}

// start starts the program and waits until it accepts connections.
func (b *Bouncer) start(ctx context.Context, executable string, as *syscall.Credential) error {
	if err := b.prepare(as); err != nil {
		return err
	}
	logFile, err := os.Create(b.path("log"))
	if err != nil {
		return err
	}
	defer func() { _ = logFile.Close() }() // PgBouncer has its own file descriptor
	cmd := exec.Command(executable, b.path("pgbouncer.ini"))
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: as}
	cmd.Stdout, cmd.Stderr = logFile, logFile
	if b.process, err = child.Start(cmd, syscall.SIGKILL); err != nil {
		return err
	}
	return b.await(ctx)
}

// await waits until a connection through the PgBouncer works.
func (b *Bouncer) await(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, startTimeout, fmt.Errorf("no answer within %v", startTimeout))
	defer cancel()
	ticker := time.NewTicker(probeEvery)
	defer ticker.Stop()
	for {
		// Another process may listen on the port. So wait for the pid file, which PgBouncer writes once it listens.
		_, probeErr := os.Stat(b.path("pid"))
		if probeErr == nil {
			if _, probeErr = run(ctx, b.DSN("postgres"), "SELECT 1"); probeErr == nil {
				return nil
			}
		}
		select {
		case <-b.process.Done():
			return fmt.Errorf("exited while starting: %w\n%s", b.process.Err(), b.log())
		case <-ctx.Done():
			return fmt.Errorf("%w: %w\n%s", context.Cause(ctx), probeErr, b.log())
		case <-ticker.C:
		}
	}
}

// run runs one statement on a new connection. It uses the simple protocol, because the admin console supports nothing
// else.
func run(ctx context.Context, dsn, sql string) ([]*pgconn.Result, error) {
	conn, err := pgconn.Connect(ctx, dsn)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(ctx) }()
	return conn.Exec(ctx, sql).ReadAll()
}

// path returns the path of a file in the PgBouncer's folder.
func (b *Bouncer) path(file string) string { return filepath.Join(b.folder, file) }

// log returns the log of the PgBouncer.
func (b *Bouncer) log() string {
	log, err := os.ReadFile(b.path("log"))
	if err != nil {
		return err.Error()
	}
	return string(log)
}

// find returns the path of the program. It searches PATH and then Debian's folder, which is only on root's PATH.
func find(folder string) (string, error) {
	for _, name := range []string{program, filepath.Join(folder, program)} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("no %s on PATH or in %s; on Debian: apt-get install pgbouncer", program, folder)
}
