package lockwatch

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// connected returns a watcher that has polled once and kept its connection, and its log.
func connected(t *testing.T) (*Watcher, *logtest.Lines) {
	t.Helper()
	db := pgtest.Database(t)
	log := &logtest.Lines{}

	w := failing(t)
	w.transitions.logger = slog.New(log)
	w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(db.DSN) }
	t.Cleanup(w.disconnect)
	checkAndPoll(t, w)

	return w, log
}

// checkAndPoll runs a poll that begins with a new connection. The poll must succeed.
func checkAndPoll(t *testing.T, w *Watcher) {
	t.Helper()
	w.follower.isDue = true
	if err := w.poll(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// Each character is a poll. At x, its new connection fails, and at . it works. At r, the kept one is replaced.
func TestThirdNewConnectionThatFailsInARowIsLogged(t *testing.T) {
	for polls, want := range map[string]struct{ warnings, recoveries int }{
		"...":      {0, 0},
		"xx.xx.xx": {0, 0},
		"xxrxx":    {0, 0},
		"xxx":      {1, 0},
		"xxxxxxx":  {1, 0},
		"xxx..xxx": {2, 1},
		"xxxr":     {1, 1},
	} {
		w, log := connected(t)
		works := w.cfg.ConnConfig
		for _, poll := range polls {
			w.cfg.ConnConfig = works
			switch poll {
			case 'x':
				w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) { return nil, errors.New("no token") }
			case 'r':
				w.disconnect()
			}

			checkAndPoll(t, w)
		}

		if len(log.With("WARN cannot open a new connection error=no token")) != want.warnings ||
			len(log.With("INFO new connections work again")) != want.recoveries {
			t.Errorf("%s: %q, want %+v", polls, log.With(""), want)
		}
	}
}
