package pgbouncer

import (
	"syscall"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// A frozen PgBouncer of any version ignores SIGTERM, as newer ones do while they have a client.
func TestCloseEndsAPgBouncerThatDoesNotStop(t *testing.T) {
	bouncer, err := Start(t.Context(), Options{Server: pgtest.Database(t).Server})
	if err != nil {
		t.Fatal(err)
	}
	if err := bouncer.process.Signal(syscall.SIGSTOP); err != nil {
		t.Error(err)
	}

	if err := bouncer.Close(); err != nil {
		t.Error(err)
	}
}
