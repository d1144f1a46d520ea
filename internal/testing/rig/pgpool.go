package rig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// pgpoolConfig keeps Pgpool-II on loopback, and its files in one folder. Version 4.4 renamed socket_dir to
// unix_socket_directories, and 4.7 renamed logdir to work_dir. Each version ignores the names that it does not know.
const pgpoolConfig = `
backend_clustering_mode = 'streaming_replication'
listen_addresses = '127.0.0.1'
port = %[1]d
pcp_listen_addresses = ''
num_init_children = 12
sr_check_user = 'postgres'
pool_passwd = ''

socket_dir = '%[2]s'
unix_socket_directories = '%[2]s'
pcp_socket_dir = '%[2]s'
logdir = '%[2]s'
work_dir = '%[2]s'
pid_file_name = '%[2]s/pid'
memqcache_oiddir = '%[2]s/oids'

backend_hostname0 = '127.0.0.1'
backend_port0 = %[3]d
backend_weight0 = 1

backend_hostname1 = '127.0.0.1'
backend_port1 = %[4]d
backend_weight1 = 0
`

// Pgpool runs Pgpool-II until the test ends, and returns its connection string for the database. Each read that it
// balances goes to the standby. settings are further lines of pgpool.conf, in which the last value wins.
func Pgpool(tb testing.TB, db *pgtest.DB, standby *pgserver.Server, settings string) (dsn string) {
	tb.Helper()

	port, err := freeport.Take()
	if err != nil {
		tb.Fatal(err)
	}

	// The path of tb.TempDir can be too long for a socket, and only its owner can enter it.
	folder, err := os.MkdirTemp("", "pgpool-") //nolint:usetesting // see above
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = os.RemoveAll(folder) })

	config := fmt.Sprintf(pgpoolConfig, port, folder, standby.Port(), db.Server.Port())
	cmd, err := pgpoolCommand(folder, config+settings)
	if err != nil {
		tb.Fatal(err)
	}
	p := startPgpool(tb, cmd)

	dsn = fmt.Sprintf("postgres://postgres@127.0.0.1:%d/%s?sslmode=disable", port, db.Name)
	pgtest.Eventually(tb, patience, "Pgpool-II accepts connections", func() (bool, string) {
		p.requireRunning(tb)

		conn, err := pgconn.Connect(tb.Context(), dsn+"&connect_timeout=10")
		if err == nil {
			err = conn.Close(tb.Context())
		}
		return err == nil, fmt.Sprint(err)
	})

	return dsn
}

// pgpoolCommand writes the configuration to the folder, and returns the command for the owner of the servers.
func pgpoolCommand(folder, config string) (*exec.Cmd, error) {
	owner, err := pgserver.Owner()
	if err != nil {
		return nil, err
	}

	program, err := exec.LookPath("pgpool")
	if err != nil {
		program = "/usr/sbin/pgpool" // Debian's folder is only on root's PATH
	}

	configFile, usersFile := filepath.Join(folder, "pgpool.conf"), filepath.Join(folder, "pcp.conf")
	cmd := exec.Command(program, "--dont-detach", "--config-file="+configFile, "--pcp-file="+usersFile)
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: owner}

	err = errors.Join(os.WriteFile(configFile, []byte(config+"\n"), 0o644), os.WriteFile(usersFile, nil, 0o644))
	if err == nil && owner != nil {
		err = os.Chown(folder, int(owner.Uid), int(owner.Gid))
	}

	return cmd, err
}

// startPgpool is like [Start], but stops the program with SIGINT. After SIGTERM, Pgpool-II waits for its clients, and
// after SIGKILL, its children and its shared memory stay.
func startPgpool(tb testing.TB, cmd *exec.Cmd) *Process {
	tb.Helper()

	log := new(syncbuf.Buffer)
	cmd.Stdout = log
	cmd.Stderr = log

	process, err := child.Start(cmd, syscall.SIGINT)
	if err != nil {
		tb.Fatalf("%v; to install what tests need: make setup", err)
	}

	tb.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()

		if err := process.Stop(ctx, syscall.SIGINT); err != nil || tb.Failed() {
			tb.Logf("%v: %v\n%s", cmd, err, log)
		}
	})

	return &Process{Log: log, ended: process.Done()}
}
