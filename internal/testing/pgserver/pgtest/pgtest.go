// Package pgtest creates PostgreSQL databases and servers for tests. All tests of a package share one server, and each
// test has its own database.
package pgtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/cleanenv"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

// MajorVariable is the environment variable for the expected major version of PostgreSQL. If it is set, tests on
// another version fail.
const MajorVariable = "LEADER_EXPORTER_PG_MAJOR"

// fixture is the server that all tests of a package share. If PostgreSQL is missing, the tests that need it fail.
type fixture struct {
	once     sync.Once
	template *pgserver.Template
	server   *pgserver.Server
	err      error
	counter  atomic.Int64
}

var shared fixture //nolint:gochecknoglobals // lives as long as the test binary

// Main is like [cleanenv.Main], but also stops the shared server. Call it from TestMain.
func Main(m *testing.M) { os.Exit(Run(m)) }

// Run is like Main, but returns the exit code, for a TestMain that has more to do.
func Run(m *testing.M) int {
	code := cleanenv.Run(m)
	if err := shared.close(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = max(code, 1)
	}
	return code
}

// DB is the database of one test.
type DB struct {
	Name   string
	DSN    string
	Server *pgserver.Server // shared, so a test must not stop or configure it
}

// Database creates a database on the shared server. It is dropped at the end of the test.
func Database(tb testing.TB) *DB {
	tb.Helper()
	server, _ := shared.open(tb)
	return On(tb, server)
}

// On creates a database on the given server. It is dropped at the end of the test.
func On(tb testing.TB, server *pgserver.Server) *DB {
	tb.Helper()
	name := fmt.Sprintf("test_%d", shared.counter.Add(1))
	if err := server.Exec(tb.Context(), "postgres", "CREATE DATABASE "+name); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := server.Exec(context.Background(), "postgres", "DROP DATABASE IF EXISTS "+name+" WITH (FORCE)"); err != nil {
			tb.Log(err) // the test may have stopped the server
		}
	})
	return &DB{Name: name, DSN: server.DSN(name), Server: server}
}

// Cluster starts a server for a single test, which may stop, pause and configure it.
func Cluster(tb testing.TB, opts pgserver.Options) *pgserver.Server {
	tb.Helper()
	_, template := shared.open(tb)
	return startOn(tb, template, opts)
}

// UnrelatedCluster is like Cluster, but runs initdb. All other servers are copies, which share one system identifier.
func UnrelatedCluster(tb testing.TB) *pgserver.Server {
	tb.Helper()
	template, err := pgserver.NewTemplateIn(tb.Context(), fastFolder())
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := template.Remove(); err != nil {
			tb.Error(err)
		}
	})
	return startOn(tb, template, pgserver.Options{})
}

func startOn(tb testing.TB, template *pgserver.Template, opts pgserver.Options) *pgserver.Server {
	tb.Helper()
	server, err := pgserver.Start(tb.Context(), template, opts)
	if err != nil {
		tb.Fatal(err)
	}
	closeAtEnd(tb, server)
	return server
}

// Standby starts a standby of the primary. The primary must be a Cluster of the same test.
func Standby(tb testing.TB, primary *pgserver.Server, opts pgserver.Options) *pgserver.Server {
	tb.Helper()
	server, err := primary.Standby(tb.Context(), opts)
	if err != nil {
		tb.Fatal(err)
	}
	closeAtEnd(tb, server)
	return server
}

func closeAtEnd(tb testing.TB, server *pgserver.Server) {
	tb.Helper()
	tb.Cleanup(func() {
		if err := server.Close(); err != nil {
			tb.Error(err)
		}
	})
}

// Pool returns a connection pool for the database. It is closed at the end of the test.
func (db *DB) Pool(tb testing.TB, configure ...func(*pgxpool.Config)) *pgxpool.Pool {
	tb.Helper()
	config, err := pgxpool.ParseConfig(db.DSN)
	if err != nil {
		tb.Fatal(err)
	}
	for _, f := range configure {
		f(config)
	}
	pool, err := pgxpool.NewWithConfig(context.Background(), config)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(pool.Close)
	return pool
}

// Connect returns a connection to the database. It is closed at the end of the test.
func (db *DB) Connect(tb testing.TB) *pgx.Conn {
	tb.Helper()
	conn, err := pgx.Connect(tb.Context(), db.DSN)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = conn.Close(context.Background()) })
	return conn
}

// Eventually calls look every 10 ms until holds is true. After the timeout, it fails the test and prints the last
// state.
func Eventually(tb testing.TB, within time.Duration, fact string, look func() (holds bool, state string)) {
	tb.Helper()
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for deadline := time.Now().Add(within); ; <-ticker.C {
		holds, state := look()
		if holds {
			return
		}
		if time.Now().After(deadline) {
			tb.Fatalf("not within %v: %s; last state:\n%s", within, fact, strings.TrimSpace(state))
		}
	}
}

// open returns the shared server. The first call starts it.
func (f *fixture) open(tb testing.TB) (*pgserver.Server, *pgserver.Template) {
	tb.Helper()
	f.once.Do(func() {
		var version string
		version, f.err = f.start(context.Background()) // not the context of the test that comes first
		tb.Logf("tests run on PostgreSQL %s", version)
	})
	if f.err != nil {
		tb.Fatal(f.err)
	}
	return f.server, f.template
}

// start creates the template and starts the server. It returns the server's version.
func (f *fixture) start(ctx context.Context) (version string, err error) {
	if f.template, err = pgserver.NewTemplateIn(ctx, fastFolder()); err != nil {
		return "", err
	}
	if f.server, err = pgserver.Start(ctx, f.template, pgserver.Options{}); err != nil {
		return "", err
	}
	return checkedVersion(ctx, f.server)
}

// fastFolder returns a folder in memory if it has ample room. Tests spend much of their time copying databases.
func fastFolder() string {
	const memory, ample = "/dev/shm", 8 << 30
	var stat syscall.Statfs_t
	if os.Getenv("TMPDIR") == "" && syscall.Statfs(memory, &stat) == nil && stat.Bavail*uint64(stat.Bsize) >= ample {
		return memory
	}
	return os.TempDir()
}

// checkedVersion returns the version of the server, or an error if MajorVariable has another one.
func checkedVersion(ctx context.Context, server *pgserver.Server) (version string, err error) {
	conn, err := pgx.Connect(ctx, server.DSN("postgres"))
	if err != nil {
		return "", fmt.Errorf("pgtest: %w", err)
	}
	defer conn.Close(ctx)
	var major string
	const sql = "SELECT current_setting('server_version'), (current_setting('server_version_num')::int / 10000)::text"
	if err := conn.QueryRow(ctx, sql).Scan(&version, &major); err != nil {
		return "", fmt.Errorf("pgtest: %w", err)
	}
	if want := os.Getenv(MajorVariable); want != "" && want != major {
		return version, fmt.Errorf("pgtest: the tests run on PostgreSQL %s, but %s=%s", version, MajorVariable, want)
	}
	return version, nil
}

// close stops the shared server.
func (f *fixture) close() error {
	var err error
	if f.server != nil {
		err = f.server.Close()
	}
	if f.template != nil {
		err = errors.Join(err, f.template.Remove())
	}
	return err
}
