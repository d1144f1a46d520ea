package lockwatch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// balanced returns a watcher whose connections lead to these ports in turn, and then always to the last one.
func balanced(t *testing.T, ports ...int) *Watcher {
	t.Helper()
	var next atomic.Int64
	w := failing(t)
	w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) {
		config, err := pgx.ParseConfig("host=127.0.0.1 user=postgres dbname=postgres sslmode=disable")
		if err == nil {
			config.DialFunc = func(ctx context.Context, network, _ string) (net.Conn, error) {
				port := ports[min(next.Add(1), int64(len(ports)))-1]
				return (&net.Dialer{}).DialContext(ctx, network, fmt.Sprint("127.0.0.1:", port))
			}
		}
		return config, err
	}
	t.Cleanup(w.disconnect)
	return w
}

// A watcher leaves a primary only if new connections keep reaching another one.
func TestWatcherStaysOnAPrimaryUnlessNewConnectionsAgree(t *testing.T) {
	a, b := pgtest.Database(t).Server.Port(), pgtest.Cluster(t, pgserver.Options{}).Port()
	standby := pgtest.Cluster(t, pgserver.Options{Standby: true}).Port()
	const refusing = 1 // no server listens on this port
	for name, tc := range map[string]struct {
		reached []int
		want    int
	}{
		"the same server":       {[]int{a}, a},
		"another primary":       {[]int{b}, b},
		"two primaries in turn": {[]int{b, a, b}, a},
		"a standby":             {[]int{standby}, a},
		"no server":             {[]int{refusing}, a},
	} {
		w := balanced(t, append([]int{a}, tc.reached...)...)
		for range 2 {
			if err := w.poll(t.Context()); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			w.follower.isDue = true
		}
		if got := w.conn.Conn().RemoteAddr().(*net.TCPAddr).Port; got != tc.want { //nolint:forcetypeassert // TCP
			t.Errorf("%s: the watcher uses port %d, want %d", name, got, tc.want)
		}
	}
}

// A server that shuts down in smart mode waits for open sessions. The watcher does not keep it waiting.
func TestWatcherLeavesAServerThatShutsDown(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	w := failing(t)
	w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(server.DSN("postgres")) }
	if err := w.poll(t.Context()); err != nil {
		t.Fatal(err)
	}
	stopped := make(chan error)
	go func() { stopped <- server.Stop(pgserver.Smart) }()
	pgtest.Eventually(t, 30*time.Second, "the watcher is refused", func() (bool, string) {
		w.follower.isDue = true
		err := w.poll(t.Context())
		return err != nil, fmt.Sprint(err)
	})
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}

// A malicious server that returns no rows does not end the exporter.
func TestServerThatReturnsNoRowsIsAnError(t *testing.T) {
	oneRow := []byte{'D', 0, 0, 0, 10, 0, 1, 0, 0, 0, 0}
	sent := bytes.Replace(record(t, ""), oneRow, nil, 1)
	w := failing(t)
	w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) {
		config, err := pgx.ParseConfig("host=/recording user=u sslmode=disable")
		if err == nil {
			config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
				return recording{sent: bytes.NewReader(sent), ended: &atomic.Bool{}}, nil
			}
		}
		return config, err
	}
	if _, _, err := w.reach(t.Context(), nil); !errors.Is(err, errInvalidResponse) {
		t.Errorf("%v, want %v", err, errInvalidResponse)
	}
}
