package lockwatch_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// The first server of the connection string accepts connections but never responds. The first poll reaches the
// second server. If that one does not respond either, the error names both.
func TestPollReachesTheServerBehindASilentOne(t *testing.T) {
	silent, server := pgtest.Cluster(t, pgserver.Options{}), pgtest.Cluster(t, pgserver.Options{})
	if err := silent.Pause(); err != nil {
		t.Fatal(err)
	}
	cfg := leaderLock(fmt.Sprintf("host=127.0.0.1,127.0.0.1 port=%d,%d user=postgres", silent.Port(), server.Port()))
	if s, err := newWatcher(t, cfg).Poll(t.Context()); err != nil || !isUnheld(s) {
		t.Errorf("%v, %+v", err, s)
	}
	if err := server.Pause(); err != nil {
		t.Fatal(err)
	}
	cfg.PollTimeout = 500 * time.Millisecond
	_, err := newWatcher(t, cfg).Poll(t.Context())
	for _, port := range []int{silent.Port(), server.Port()} {
		if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("127.0.0.1:%d", port)) {
			t.Errorf("%v; want the port %d", err, port)
		}
	}
}
