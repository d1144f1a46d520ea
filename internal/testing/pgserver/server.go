// Package pgserver runs temporary PostgreSQL servers for tests and the demo.
//
// PostgreSQL refuses to run as root. So if the caller is root, the server runs as the user postgres, else as the
// current user. It listens on the loopback interface and on a unix socket in its own folder. It accepts local
// connections without a password, and does not sync data to disk. It ends when the calling process ends.
package pgserver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
)

const (
	startTimeout = 30 * time.Second
	stopTimeout  = 30 * time.Second
	probeEvery   = 20 * time.Millisecond
)

// Mode is a shutdown mode (PostgreSQL manual, "Shutting Down the Server").
type Mode syscall.Signal

// Shutdown modes.
const (
	Smart     = Mode(syscall.SIGTERM) // waits until all clients have disconnected
	Fast      = Mode(syscall.SIGINT)
	Immediate = Mode(syscall.SIGQUIT)
)

// Options configures a server.
type Options struct {
	// Settings are the settings in postgresql.conf.
	Settings map[string]string
	// HBA contains the lines of pg_hba.conf. By default, local and loopback connections need no password.
	HBA []string
	// Files are additional files in the data folder, by name. Only the server can read them.
	Files map[string]string
	// Port is the TCP port. 0 chooses one that is free.
	Port int
	// Standby starts the server as a hot standby without a primary. To end this, run SELECT pg_promote().
	Standby bool
}

// Server is a running PostgreSQL server. Exec, DSN, Log, Port and SocketFolder are safe for concurrent use while it
// runs. The other methods are not.
type Server struct {
	template *Template
	folder   string
	port     int
	process  *child.Child
	patience time.Duration // how long Stop waits; 0 means stopTimeout
}

// Start starts a server on a copy of the template. Stop it with Close.
func Start(ctx context.Context, t *Template, opts Options) (*Server, error) {
	folder, err := t.copyTo(ctx)
	if err != nil {
		return nil, fmt.Errorf("pgserver: %w", err)
	}
	s := &Server{template: t, folder: folder, port: opts.Port}
	if err := s.configure(opts); err != nil {
		return nil, errors.Join(fmt.Errorf("pgserver: configure: %w", err), s.Close())
	}
	if err := s.startFirst(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// startFirst reserves a port, unless the options have one, and starts the server for the first time.
func (s *Server) startFirst(ctx context.Context) (err error) {
	if s.port == 0 {
		if s.port, err = freeport.Take(); err != nil {
			return fmt.Errorf("pgserver: %w", err)
		}
	}
	return s.Start(ctx)
}

// Start restarts a stopped server on the same port.
func (s *Server) Start(ctx context.Context) error {
	if used, err := freeport.InUse(s.port); err != nil {
		return fmt.Errorf("pgserver: %w", err)
	} else if used { // PostgreSQL would start even if it can listen on only one of its addresses
		return fmt.Errorf("pgserver: port %d: %w", s.port, syscall.EADDRINUSE)
	}
	logFile, err := os.Create(s.LogPath())
	if err != nil {
		return fmt.Errorf("pgserver: %w", err)
	}
	defer func() { _ = logFile.Close() }() // the server has its own file descriptor
	cmd := command(s.template.as, s.template.bin, "postgres", "-D", s.dataFolder(), "-p", strconv.Itoa(s.port))
	cmd.Stdout, cmd.Stderr = logFile, logFile
	if s.process, err = child.Start(cmd, syscall.SIGQUIT); err != nil {
		return fmt.Errorf("pgserver: %w", err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, startTimeout,
		fmt.Errorf("the server did not answer within %v", startTimeout))
	defer cancel()
	ticker := time.NewTicker(probeEvery)
	defer ticker.Stop()
	for {
		// Connect to the unix socket, because pg_hba.conf may reject connections over TCP.
		probeErr := s.exec(ctx, s.socketDSN(), "SELECT 1")
		if probeErr == nil {
			return nil
		}
		select {
		case <-s.process.Done():
			return fmt.Errorf("pgserver: postgres exited while starting: %w\n%s", s.process.Err(), s.logTail())
		case <-ctx.Done():
			return fmt.Errorf("pgserver: start: %w: %w\n%s", context.Cause(ctx), probeErr, s.logTail())
		case <-ticker.C:
		}
	}
}

// Stop shuts the server down. Its data is kept for Start.
func (s *Server) Stop(mode Mode) error {
	if s.process == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(s.patience, stopTimeout))
	defer cancel()
	return s.process.Stop(ctx, syscall.Signal(mode))
}

// Close shuts the server down and deletes its files. A second Close does nothing.
func (s *Server) Close() error {
	s.resumeAll()

	// SIGKILL alone would leave its shared memory behind.
	err := s.Stop(Immediate)
	if errors.Is(err, context.DeadlineExceeded) { // Stop has killed it, and nobody needs its data
		err = nil
	}

	return errors.Join(err, os.RemoveAll(s.folder))
}

// DSN returns the connection string of a database over TCP, for the superuser.
func (s *Server) DSN(database string) string {
	return fmt.Sprintf("postgres://postgres@127.0.0.1:%d/%s?sslmode=disable", s.port, database)
}

// socketDSN returns the connection string of the database postgres over the unix socket.
func (s *Server) socketDSN() string {
	return fmt.Sprintf("user=postgres host=%s port=%d dbname=postgres sslmode=disable", s.folder, s.port)
}

// Process returns the server's main process, which Start replaces.
func (s *Server) Process() *child.Child { return s.process }

// Port returns the TCP port. It is also part of the name of the unix socket.
func (s *Server) Port() int { return s.port }

// SocketFolder returns the folder of the unix socket. Use it as the host of a connection string.
func (s *Server) SocketFolder() string { return s.folder }

// Exec runs statements in a database as superuser.
func (s *Server) Exec(ctx context.Context, database, sql string) error {
	return s.exec(ctx, s.DSN(database), sql)
}

func (s *Server) exec(ctx context.Context, dsn, sql string) error {
	conn, err := pgx.Connect(ctx, dsn)
	if err != nil {
		return fmt.Errorf("pgserver: %w", err)
	}
	defer conn.Close(ctx)
	if _, err := conn.PgConn().Exec(ctx, sql).ReadAll(); err != nil {
		return fmt.Errorf("pgserver: %s: %w", sql, err)
	}
	return nil
}

// SetHBA replaces pg_hba.conf and reloads it. The change applies to new connections. The lines must let the user
// postgres connect over the unix socket.
func (s *Server) SetHBA(ctx context.Context, lines ...string) error {
	if err := s.writeHBA(lines); err != nil {
		return fmt.Errorf("pgserver: %w", err)
	}
	written := time.Now()
	if err := s.process.Signal(syscall.SIGHUP); err != nil {
		return fmt.Errorf("pgserver: %w", err)
	}
	// The server loads its settings before it reads the file, and accepts no connections in between.
	return s.await(ctx, "the server has reloaded pg_hba.conf", "SELECT pg_conf_load_time() >= $1", written)
}

// configure writes the configuration files of a new server.
func (s *Server) configure(opts Options) error {
	settings := map[string]string{
		"listen_addresses":        loopback(),
		"unix_socket_directories": s.folder,
		"lc_messages":             "C", // also with LANGUAGE in the environment
		"fsync":                   "off",
		"synchronous_commit":      "off",
		"full_page_writes":        "off",
		"shared_buffers":          "16MB",
		"max_wal_size":            "256MB",
		"wal_keep_size":           "64MB", // for a standby that is disconnected for a while
	}
	maps.Copy(settings, opts.Settings)
	var lines bytes.Buffer
	for name, value := range settings {
		fmt.Fprintf(&lines, "%s = '%s'\n", name, strings.ReplaceAll(value, "'", "''"))
	}
	file, err := os.OpenFile(filepath.Join(s.dataFolder(), "postgresql.conf"), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	if _, err := file.Write(lines.Bytes()); err != nil {
		return errors.Join(err, file.Close())
	}
	if opts.Standby {
		err = os.WriteFile(filepath.Join(s.dataFolder(), "standby.signal"), nil, 0o600)
	}
	err = errors.Join(err, file.Close(), s.writeHBA(opts.HBA))
	for name, content := range opts.Files {
		err = errors.Join(err, writeAs(s.template.as, filepath.Join(s.dataFolder(), name), []byte(content)))
	}
	return err
}

// writeHBA writes pg_hba.conf. The file already belongs to the server's owner.
func (s *Server) writeHBA(lines []string) error {
	if len(lines) == 0 {
		lines = []string{
			"local all all trust",
			"host all,replication all 127.0.0.1/32 trust",
			"host all,replication all ::1/128 trust",
		}
	}
	return os.WriteFile(filepath.Join(s.dataFolder(), "pg_hba.conf"), []byte(strings.Join(lines, "\n")+"\n"), 0o600)
}

func (s *Server) dataFolder() string { return filepath.Join(s.folder, "data") }

// LogPath returns the path of the server's log.
func (s *Server) LogPath() string { return filepath.Join(s.folder, "log") }

// Log returns the log of the server since its last start.
func (s *Server) Log() string {
	log, err := os.ReadFile(s.LogPath())
	if err != nil {
		return err.Error()
	}
	return string(log)
}

// logTail returns the end of the log.
func (s *Server) logTail() string {
	const tail = 4096
	log := s.Log()
	return log[max(0, len(log)-tail):]
}

// loopback returns the addresses to listen on, including the IPv6 address if the machine has one.
func loopback() string {
	listener, err := net.Listen("tcp6", "[::1]:0")
	if err != nil {
		return "127.0.0.1"
	}
	_ = listener.Close()
	return "127.0.0.1,::1"
}
