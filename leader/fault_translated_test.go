package leader_test

import (
	"bytes"
	"context"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// translatedFatal stands for FATAL in another language. It has the same length, so a message keeps its size.
const translatedFatal = "GRAVE"

// translator is a connection to a server that translates the severity, as with lc_messages.
type translator struct{ net.Conn }

func (c translator) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	copy(p, bytes.ReplaceAll(p[:n], []byte("SFATAL\x00"), []byte("S"+translatedFatal+"\x00")))
	return n, err
}

// translated makes each connection of a pool a translator.
func translated(config *pgxpool.Config) {
	dial := config.ConnConfig.DialFunc
	config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return translator{conn}, nil
	}
}

// R25, R41: The server's language and the pool's OnPgError do not change the result of the test of a pooler.
func TestPoolerIsJudgedWhateverPgxDoesWithFatalErrors(t *testing.T) {
	for name, configure := range map[string]func(*pgxpool.Config){
		"translated": translated,
		"no handler": func(c *pgxpool.Config) { c.ConnConfig.OnPgError = nil },
		"handler that never closes": func(c *pgxpool.Config) {
			c.ConnConfig.OnPgError = func(*pgconn.PgConn, *pgconn.PgError) bool { return true }
		},
	} {
		t.Run(name+", session mode", func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				server.SetPooler(leadertest.SessionPooler)
				r := newReplica(t, server.Client("a").Pool(t, configure), interval).run(t)
				time.Sleep(2 * interval)

				r.requireLeader(t)
				if got := r.logs.With("WARN"); len(got) != 0 {
					t.Errorf("warnings: %q", got)
				}
			})
		})

		t.Run(name+", transaction mode", func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				server.SetPooler(leadertest.TransactionPooler)
				server.Observe(func(change leadertest.LockChange) { t.Errorf("a lock was taken: %+v", change) })
				r := newReplica(t, server.Client("a").Pool(t, configure), interval).run(t)
				time.Sleep(2 * interval)

				r.requireStandby(t)
			})
		})
	}
}

// R41: The log and the pool's OnPgError both learn why a server that translates has ended the lock's session.
func TestTranslatedEndOfTheLockSessionIsReported(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		var mu sync.Mutex
		var heard []string
		listen := func(config *pgxpool.Config) {
			usual := config.ConnConfig.OnPgError
			config.ConnConfig.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
				mu.Lock()
				defer mu.Unlock()
				heard = append(heard, err.Severity+" "+err.Code)
				return usual(conn, err)
			}
		}
		r := newReplica(t, server.Client("a").Pool(t, translated, listen), interval).run(t)
		time.Sleep(interval / 2)

		terminateHolder(t, server)
		synctest.Wait()

		r.requireStandby(t)
		if len(r.logs.With("57P01")) != 1 {
			t.Errorf("the log does not name the SQLSTATE once: %q", r.logs.With(""))
		}

		mu.Lock()
		defer mu.Unlock()
		if want := []string{translatedFatal + " 57P01"}; !slices.Equal(heard, want) {
			t.Errorf("OnPgError heard %q, want %q", heard, want)
		}
	})
}

// R32: A standby whose pooled connection a server that translates has ended gets the lock within the same check.
func TestStandbyReplacesAConnectionThatEndedInAnotherLanguage(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		pool := server.Client("a").Pool(t, translated)
		if err := pool.AcquireFunc(t.Context(), func(*pgxpool.Conn) error { return nil }); err != nil {
			t.Fatal(err)
		}
		server.TerminateClient("a") // the pool tests no connection that it has just used

		r := newReplica(t, pool, interval).run(t)
		time.Sleep(interval / 2)

		r.requireLeader(t)
	})
}
