package pgconnect_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/pgconnect"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestShutdownIsRecognisedThroughALinkedSocket(t *testing.T) {
	t.Parallel()
	stopping := pgtest.Cluster(t, pgserver.Options{})
	link := filepath.Join(stopping.SocketFolder(), "link")
	if err := os.Symlink(".", link); err != nil {
		t.Fatal(err)
	}
	dsn := fmt.Sprintf("user=postgres host=%s port=%d", link, stopping.Port())
	conn := (&pgtest.DB{DSN: dsn}).Connect(t)

	stopped := make(chan error, 1)
	go func() { stopped <- stopping.Stop(pgserver.Smart) }()
	pgtest.Eventually(t, time.Minute, "the refusal counts", func() (bool, string) {
		next, err := pgconn.Connect(t.Context(), dsn)
		if err == nil {
			return false, fmt.Sprint("it is accepted: ", next.Close(t.Context()))
		}
		return pgconnect.ShuttingDown(conn.PgConn(), err) != nil, err.Error()
	})

	// With two sockets of that name, the refusal may come from another server that starts.
	_, err := pgconn.Connect(t.Context(), dsn+" host=/absent,"+link)
	if err := pgconnect.ShuttingDown(conn.PgConn(), err); err != nil {
		t.Error(err)
	}

	conn.Close(t.Context())
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}
