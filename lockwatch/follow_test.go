package lockwatch_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// address is what a DNS name or a virtual IP is to a client: it can move to another server. Open connections stay.
type address struct{ port atomic.Int64 }

func (a *address) move(to *pgserver.Server) { a.port.Store(int64(to.Port())) }

// config returns a Config for the leader's lock on the server that the address leads to.
func (a *address) config() lockwatch.Config {
	cfg := leaderLock("")
	cfg.ConnConfig = func() (*pgx.ConnConfig, error) {
		config, err := pgx.ParseConfig("host=127.0.0.1 user=postgres dbname=postgres sslmode=disable")
		if err == nil {
			config.DialFunc = func(ctx context.Context, network, _ string) (net.Conn, error) {
				return (&net.Dialer{}).DialContext(ctx, network, fmt.Sprint("127.0.0.1:", a.port.Load()))
			}
		}
		return config, err
	}
	return cfg
}

// The primary stops, and its standby is promoted. The address leads to a standby first, and to the new primary only
// later. Until then, the watcher says that it sees a standby. Then it finds the leader, although its connection to the
// standby still works.
func TestWatcherFollowsTheAddressFromAStandbyToThePrimary(t *testing.T) {
	first := pgtest.Cluster(t, pgserver.Options{})
	second := pgtest.Standby(t, first, pgserver.Options{})
	exec(t, connectAs(t, first.DSN("postgres"), ""), takeLock)
	address := &address{}
	address.move(first)
	cfg := address.config()
	var moved atomic.Bool
	var late atomic.Int64 // polls of the standby after the address has moved
	cfg.OnSnapshot = func(s lockwatch.Snapshot) {
		if s.InRecovery && moved.Load() {
			late.Add(1)
		}
	}
	w, log := run(t, cfg)
	await(t, w, "held on the first primary", isHeld)
	if err := first.Stop(pgserver.Fast); err != nil {
		t.Fatal(err)
	}
	if err := second.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	address.move(pgtest.Standby(t, second, pgserver.Options{}))
	s := await(t, w, "in recovery", func(s lockwatch.Snapshot) bool { return s.Err == nil && s.InRecovery })
	if holderOf(s) != nil {
		t.Errorf("a standby shows the holder %+v", holderOf(s))
	}
	const line = "the server is a hot standby, which does not know who leads"
	next := connectAs(t, second.DSN("postgres"), "")
	exec(t, next, takeLock)
	failures := s.Failures["connect"]
	address.move(second)
	moved.Store(true)
	s = await(t, w, "held on the new primary", isHeld)
	if holderOf(s).PID != next.PgConn().PID() || s.Failures["connect"] != failures {
		t.Errorf("holder %+v, failures %v; want pid %d and no new failure", holderOf(s), s.Failures, next.PgConn().PID())
	}
	if late.Load() > 1 { // one poll may already have been under way
		t.Errorf("%d polls of the standby after the address had moved", late.Load())
	}
	if strings.Count(log.String(), line) != 1 || strings.Count(log.String(), "watching that one") != 1 {
		t.Errorf("want one line for each change:\n%s", log)
	}
}
