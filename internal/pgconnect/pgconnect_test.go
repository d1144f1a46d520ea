package pgconnect_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/pgconnect"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// silentServer returns the port of a server that accepts connections and never responds.
func silentServer(t *testing.T) int {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	return listener.Addr().(*net.TCPAddr).Port //nolint:forcetypeassert // listens on TCP
}

func connect(t *testing.T, ctx context.Context, config *pgconn.Config) error {
	t.Helper()
	pgconnect.ShareTimeout(ctx, config)
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err == nil {
		_ = conn.Close(context.WithoutCancel(ctx))
	}
	return err
}

// A server that accepts connections and never responds uses only its share of the time. The next one is reached,
// whether it is another host or another address of the same host.
func TestSilentServerUsesOnlyItsShare(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	silent, port := silentServer(t), db.Server.Port()
	for name, hosts := range map[string]string{
		"hosts":     fmt.Sprintf("host=127.0.0.1,127.0.0.1 port=%d,%d", silent, port),
		"addresses": "host=db.example",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			config, err := pgconn.ParseConfig(hosts + " user=postgres dbname=" + db.Name)
			if err != nil {
				t.Fatal(err)
			}
			if name == "addresses" {
				config.LookupFunc = func(context.Context, string) ([]string, error) {
					return []string{fmt.Sprint("127.0.0.1:", silent), fmt.Sprint("127.0.0.1:", port)}, nil
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			if err := connect(t, ctx, config); err != nil {
				t.Error(err)
			}
		})
	}
}

// The error names each server that did not respond.
func TestErrorNamesSilentServers(t *testing.T) {
	t.Parallel()
	first, second := silentServer(t), silentServer(t)
	config, err := pgconn.ParseConfig(fmt.Sprintf("host=127.0.0.1,127.0.0.1 port=%d,%d", first, second))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	err = connect(t, ctx, config)
	for _, port := range []int{first, second} {
		if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("127.0.0.1:%d", port)) {
			t.Errorf("%v; want the port %d", err, port)
		}
	}
}

// A host name whose lookup gets no answer leaves time for the other hosts.
func TestSilentLookupUsesOnlyItsShare(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	config, err := pgconn.ParseConfig(fmt.Sprintf("host=db.example,127.0.0.1 port=%d user=postgres", db.Server.Port()))
	if err != nil {
		t.Fatal(err)
	}
	lookup := config.LookupFunc
	config.LookupFunc = func(ctx context.Context, host string) ([]string, error) {
		if host == "db.example" {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return lookup(ctx, host)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	if err := connect(t, ctx, config); err != nil {
		t.Error(err)
	}
}

func TestShareOfTheTimeout(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		dsn  string
		want time.Duration
	}{
		"one host":                      {"host=127.0.0.1", time.Hour},
		"one host with and without TLS": {"host=127.0.0.1 sslmode=prefer", time.Hour},
		"four hosts":                    {"host=127.0.0.1,127.0.0.2,127.0.0.3,/tmp", time.Hour / 4},
		"two ports":                     {"host=127.0.0.1,127.0.0.1 port=1,2", time.Hour / 2},
		"a shorter connect_timeout":     {"host=127.0.0.1,127.0.0.2 connect_timeout=7", 7 * time.Second},
		"a longer connect_timeout":      {"host=127.0.0.1,127.0.0.2 connect_timeout=3000", time.Hour / 2},
	} {
		config, err := pgconn.ParseConfig(tc.dsn)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		pgconnect.ShareTimeout(ctx, config)
		cancel()
		if got := config.ConnectTimeout; got > tc.want || got < tc.want*9/10 {
			t.Errorf("%s: %v, want %v", name, got, tc.want)
		}
	}
	config, err := pgconn.ParseConfig("host=127.0.0.1,127.0.0.2")
	if err != nil {
		t.Fatal(err)
	}
	config.LookupFunc = func(context.Context, string) ([]string, error) { return nil, errors.New("looked up") }
	pgconnect.ShareTimeout(context.Background(), config)
	if config.ConnectTimeout != 0 {
		t.Errorf("without a deadline: %v", config.ConnectTimeout)
	}
}
