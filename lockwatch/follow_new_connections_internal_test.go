package lockwatch

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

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

func TestPollsGoOnWhileConnConfigHangs(t *testing.T) {
	w, log := connected(t)
	kept := w.conn
	works := w.cfg.ConnConfig

	hanging := make(chan struct{})
	kill := sync.OnceFunc(func() { close(hanging) })
	defer kill()
	defer time.AfterFunc(time.Minute, kill).Stop() // a poll that waits fails the test instead of blocking it

	var calls atomic.Int64
	w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) {
		calls.Add(1)
		<-hanging
		return nil, errors.New("killed")
	}

	checkAndPoll(t, w)
	checkAndPoll(t, w)
	if calls.Load() != 1 || w.conn != kept {
		t.Fatalf("%d calls, want one, and polls over the kept connection beside it", calls.Load())
	}

	kill()
	pgtest.Eventually(t, time.Minute, "the call returns", func() (bool, string) { return len(w.configs.late) == 1, "" })
	checkAndPoll(t, w)

	w.cfg.ConnConfig = works
	checkAndPoll(t, w)

	if len(log.With("cannot open a new connection error=killed")) != 1 || len(log.With("work again")) != 1 {
		t.Errorf("%q, want the error of the call, and then the recovery", log.With(""))
	}
}

// The first call is late. The next one neither overlaps with it nor returns its outdated settings.
func TestCallAfterALateOneGetsNewSettings(t *testing.T) {
	for _, hasConnection := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var started, ended atomic.Int64
			slow := func() (*pgx.ConnConfig, error) {
				number := started.Add(1)
				if ended.Load() != number-1 {
					t.Error("two calls overlap")
				}

				time.Sleep(time.Minute)
				ended.Add(1)

				return &pgx.ConnConfig{StatementCacheCapacity: int(number)}, nil
			}

			var caller configCaller
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()

			config, err := caller.callWithin(ctx, slow)
			if !errors.Is(err, errSlowConfig) {
				t.Fatalf("%v, %v; want %v", config, err, errSlowConfig)
			}

			if hasConnection {
				time.Sleep(time.Hour)
				config, err = caller.callWithin(t.Context(), slow)
			} else {
				config, err = caller.call(slow)
			}

			if err != nil || config.StatementCacheCapacity != 2 {
				t.Errorf("%v, %v; want the settings of the second call", config, err)
			}
		})
	}
}
