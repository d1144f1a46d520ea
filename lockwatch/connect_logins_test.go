package lockwatch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestPollOfALockedDatabaseKeepsNoSocket(t *testing.T) {
	t.Parallel()
	db := pgtest.On(t, pgtest.Cluster(t, pgserver.Options{}))
	db.BlockLogins(t)
	proxy, err := faultproxy.Start(fmt.Sprint("127.0.0.1:", db.Server.Port()))
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()

	cfg := leaderLock(fmt.Sprintf("postgres://postgres@%s/%s?sslmode=disable", proxy.Addr(), db.Name))
	cfg.PollTimeout = 500 * time.Millisecond
	if _, err := newWatcher(t, cfg).Poll(t.Context()); err == nil {
		t.Fatal("the poll of a locked database has succeeded")
	}

	pgtest.Eventually(t, 30*time.Second, "all sockets are closed", func() (bool, string) {
		return proxy.Clients() == 0, fmt.Sprint(proxy.Clients())
	})
}
