package lockwatch_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/selfsigned"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// ofWatcher selects the sessions of one watcher by application_name.
const ofWatcher = " WHERE application_name = '%s'"

// Each poll succeeds, although the session of the previous poll has ended.
func TestPollReconnectsWhenItsSessionHasEnded(t *testing.T) {
	for name, tc := range map[string]struct{ setting, end string }{
		"idle_session_timeout": {setting: "500ms"},
		"pg_terminate_backend": {setting: "0", end: "SELECT pg_terminate_backend(pid) FROM pg_stat_activity" + ofWatcher},
	} {
		t.Run(name, func(t *testing.T) {
			db := pgtest.Database(t)
			admin := db.Connect(t)
			exec(t, admin, "ALTER DATABASE "+db.Name+" SET idle_session_timeout = '"+tc.setting+"'")
			polled, next := make(chan lockwatch.Snapshot), make(chan struct{})
			cfg := leaderLock(db.DSN + "&application_name=" + db.Name)
			cfg.OnSnapshot = func(s lockwatch.Snapshot) {
				select {
				case polled <- s:
					<-next
				case <-t.Context().Done():
				}
			}
			run(t, cfg)
			defer close(next)
			for i := range 3 {
				if s := <-polled; s.Err != nil {
					t.Fatalf("poll %d: %v", i+1, s.Err)
				}
				if tc.end != "" {
					exec(t, admin, fmt.Sprintf(tc.end, db.Name))
				}
				pgtest.Eventually(t, patience, "the watcher's session has ended", func() (bool, string) {
					var n int
					count := fmt.Sprintf("SELECT count(*) FROM pg_stat_activity"+ofWatcher, db.Name)
					err := admin.QueryRow(t.Context(), count).Scan(&n)
					return err == nil && n == 0, fmt.Sprint(n, err)
				})
				next <- struct{}{}
			}
		})
	}
}

// The encoding and the settings of the database to which the watcher connects do not change the result. The lock is in
// a database whose name has special characters.
func TestPollIsIndependentOfEncodingAndSettings(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	admin := connectAs(t, server.DSN("postgres"), "")
	const odd = `é'\x41"`
	exec(t, admin, "CREATE DATABASE "+pgx.Identifier{odd}.Sanitize())
	config, err := pgx.ParseConfig(server.DSN("postgres"))
	if err != nil {
		t.Fatal(err)
	}
	config.Database = odd
	holder, err := pgx.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer holder.Close(context.Background())
	exec(t, holder, takeLock)

	settings := []string{
		"backslash_quote = off", "client_encoding = LATIN1", "DateStyle = 'German, DMY'", "TimeZone = 'Asia/Kolkata'",
		"search_path = public",
	}
	const oldStrings = "standard_conforming_strings = off"
	if _, err := admin.Exec(t.Context(), "SET LOCAL "+oldStrings); err == nil { // PostgreSQL 19 refuses it
		settings = append(settings, oldStrings)
	}

	for _, encoding := range []string{"UTF8", "LATIN1", "SQL_ASCII"} {
		name := "in_" + strings.ToLower(encoding)
		exec(t, admin, "CREATE DATABASE "+name+" ENCODING '"+encoding+"' LC_COLLATE 'C' LC_CTYPE 'C' TEMPLATE template0")
		for _, setting := range settings {
			exec(t, admin, "ALTER DATABASE "+name+" SET "+setting)
		}
		s, err := newWatcher(t, leaderLock(server.DSN(name), odd)).Poll(t.Context())
		if err != nil || !exclusive(s, "leader", odd) || s.Locks[0].Holder().PID != holder.PgConn().PID() ||
			time.Since(s.Locks[0].Term.Start).Abs() > time.Minute {
			t.Errorf("from %s: %v, %+v", encoding, err, s.Locks)
		}
	}
}

// The library plpgsql is no compiler, so a statement fails if the server tries to compile it.
func TestReadingIsNeverCompiled(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{
		Settings: map[string]string{"jit": "on", "jit_above_cost": "10", "jit_provider": "plpgsql"},
	})
	dsn := server.DSN("postgres")
	if _, err := connectAs(t, dsn, "").Exec(t.Context(), "SELECT count(*) FROM pg_locks"); err == nil {
		t.Fatal("the server does not try to compile a query of pg_locks")
	}

	if _, err := newWatcher(t, leaderLock(dsn)).Poll(t.Context()); err != nil {
		t.Error(err)
	}
}

// remoteConn is a loopback connection that claims to lead to another machine.
type remoteConn struct{ net.Conn }

func (remoteConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 5432} }

func TestPasswordWithoutTLSIsLoggedOnce(t *testing.T) {
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	server := pgtest.Cluster(t, pgserver.Options{
		Settings: map[string]string{"ssl": "on", "ssl_cert_file": "server.crt", "ssl_key_file": "server.key"},
		Files:    map[string]string{"server.crt": string(cert), "server.key": string(key)},
	})
	at := fmt.Sprintf("user=postgres dbname=postgres port=%d host=", server.Port())
	tcp := at + "127.0.0.1"
	for name, tc := range map[string]struct {
		dsn    string
		remote bool
		want   int
	}{
		"remote":                   {dsn: tcp + " password=secret sslmode=disable", remote: true, want: 1},
		"remote, without password": {dsn: tcp + " sslmode=disable", remote: true},
		"remote, with TLS":         {dsn: tcp + " password=secret sslmode=require", remote: true},
		"loopback":                 {dsn: tcp + " password=secret sslmode=disable"},
		"Unix socket":              {dsn: at + server.SocketFolder() + " password=secret"},
	} {
		log := &logtest.Lines{}
		cfg := leaderLock(tc.dsn)
		cfg.Logger = slog.New(log)
		cfg.ConnConfig = func() (*pgx.ConnConfig, error) {
			config, err := pgx.ParseConfig(tc.dsn)
			if err == nil && tc.remote {
				dial := config.DialFunc
				config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
					conn, err := dial(ctx, network, address)
					return remoteConn{conn}, err
				}
			}
			return config, err
		}
		w := newWatcher(t, cfg)
		for range 2 { // each time on a new connection
			if _, err := w.Poll(t.Context()); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
		const warning = "WARN the connection to a remote server uses a password without TLS: set sslmode=verify-full"
		if lines := log.With(warning); len(lines) != tc.want {
			t.Errorf("%s: %q, want %d lines", name, lines, tc.want)
		}
	}
}
