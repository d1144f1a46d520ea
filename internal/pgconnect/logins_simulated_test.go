package pgconnect_test

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/plexsphere/leader-exporter/internal/pgconnect"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

const simulatedDSN = "host=/simulated user=u dbname=d"

// condition is what a simulated server does with a new connection.
type condition string

const (
	healthy     condition = "healthy"
	locked      condition = "locked"
	frozen      condition = "frozen"
	hangingUp   condition = "hanging up" // as a proxy without a server does
	refusing    condition = "refusing"
	unreachable condition = "unreachable"
)

// simulatedServer knows only logins. As in PostgreSQL, one that waits stays after its client has left.
type simulatedServer struct {
	mu        sync.Mutex // guards the fields below
	condition condition
	waiting   []net.Conn
	dials     int
}

func simulate(t *testing.T, test func(*testing.T, *simulatedServer, *client)) {
	synctest.Test(t, func(t *testing.T) {
		s := &simulatedServer{condition: locked}
		test(t, s, newClient(t, s.dial))
	})
}

// become changes the condition for new connections. It returns the logins that have waited since its last call.
func (s *simulatedServer) become(c condition) (waiting []net.Conn) {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()

	waiting = s.waiting
	s.waiting = nil
	s.condition = c
	return waiting
}

func (s *simulatedServer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	s.mu.Lock()
	c := s.condition
	s.dials++
	s.mu.Unlock()

	switch {
	case address == "/spare/.s.PGSQL.5432":
		c = healthy
	case c == refusing:
		return nil, syscall.ECONNREFUSED
	case c == unreachable:
		<-ctx.Done()
		return nil, ctx.Err()
	}

	near, far := net.Pipe()
	go s.serve(far, c)
	return addressedPipe{near, &net.UnixAddr{Net: network, Name: address}}, nil
}

// addressedPipe knows its server's address, to which pgx sends cancel requests.
type addressedPipe struct {
	net.Conn
	server net.Addr
}

func (p addressedPipe) RemoteAddr() net.Addr { return p.server }

func (s *simulatedServer) serve(conn net.Conn, c condition) {
	defer io.Copy(io.Discard, conn)
	first, err := pgproto3.NewBackend(conn, conn).ReceiveStartupMessage()
	_, asksForTLS := first.(*pgproto3.SSLRequest)
	_, cancels := first.(*pgproto3.CancelRequest)

	switch {
	case err != nil || c == frozen:
	case cancels || c == hangingUp:
		conn.Close()
	case asksForTLS:
		io.WriteString(conn, "N")
	case c == locked:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.waiting = append(s.waiting, conn)
	default:
		admit(conn)
	}
}

func admit(conn net.Conn) error {
	backend := pgproto3.NewBackend(conn, conn)
	backend.Send(&pgproto3.AuthenticationOk{})
	backend.Send(&pgproto3.BackendKeyData{ProcessID: 1, SecretKey: make([]byte, 4)})
	backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	return backend.Flush()
}

// poll tries to log in as the exporter does by default, until it succeeds or the time is over. It returns for how long
// it was held up at most.
func (c *client) poll(limit time.Duration) (longestPause time.Duration, err error) {
	var pause time.Duration
	for end := time.Now().Add(limit); time.Now().Before(end); {
		next := time.Now().Add(lockwatch.DefaultPollInterval)
		if err = c.logIn(simulatedDSN, lockwatch.DefaultPollTimeout); err == nil {
			break
		}

		pause += lockwatch.DefaultPollInterval
		if !errors.Is(err, pgconnect.ErrLoginWaits) {
			pause = 0
		}
		longestPause = max(longestPause, pause)
		time.Sleep(time.Until(next))
	}

	synctest.Wait()
	return longestPause, err
}

func TestLockOfTenMinutesLeavesFewLoginsAndEndsAtOnce(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulatedServer, c *client) {
		for _, end := range []func(net.Conn) error{admit, net.Conn.Close, admit} {
			s.become(locked)
			c.poll(10 * time.Minute)

			waiting := s.become(healthy)
			if len(waiting) != 7 || c.open.Load() != 1 {
				t.Errorf("%d logins wait, and %d sockets are kept; want 7 and 1", len(waiting), c.open.Load())
			}

			for _, conn := range waiting {
				end(conn)
			}
			synctest.Wait()
			if pause, err := c.poll(time.Hour); pause != 0 || err != nil {
				t.Errorf("after the lock: a pause of %v, %v", pause, err)
			}
		}
	})
}

// A proxy can keep the waiting login open after a failover.
func TestPauseLastsAtMostFiveMinutes(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulatedServer, c *client) {
		if pause, _ := c.poll(30 * time.Minute); pause != 5*time.Minute {
			t.Errorf("the longest pause is %v", pause)
		}

		s.become(healthy)
		if _, err := c.poll(5 * time.Minute); err != nil || c.open.Load() != 0 {
			t.Errorf("after the failover: %v, and %d sockets are kept", err, c.open.Load())
		}
	})
}

func TestServerThatIsDownCausesNoPause(t *testing.T) {
	for _, fault := range []condition{frozen, refusing, unreachable} {
		simulate(t, func(t *testing.T, s *simulatedServer, c *client) {
			s.become(fault)
			if pause, err := c.poll(2 * time.Minute); pause != 0 || err == nil {
				t.Errorf("%s: a pause of %v, %v", fault, pause, err)
			}
		})
	}
}

func TestFrozenPoolerLeavesTheNextOneItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		poolers := []*simulatedServer{{condition: frozen}, {condition: healthy}}
		c := newClient(t, func(ctx context.Context, network, address string) (net.Conn, error) {
			defer slices.Reverse(poolers)
			return poolers[0].dial(ctx, network, address)
		})

		for _, want := range []error{context.DeadlineExceeded, nil} {
			if err := c.logIn("host=127.0.0.1 sslmode=disable user=u password=p", time.Second); !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
			synctest.Wait()
		}
	})
}

func TestLoginThatFailsAtOnceIsNotKept(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulatedServer, c *client) {
		s.become(hangingUp)
		err := c.logIn(simulatedDSN, time.Second)
		synctest.Wait()

		if err == nil || s.dials != 1 {
			t.Errorf("%v after %d connections, want an error after one", err, s.dials)
		}
	})
}

func TestSessionThatTimesOutIsNotKept(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulatedServer, c *client) {
		s.become(healthy)
		conn, err := c.session(simulatedDSN, time.Second)
		if err != nil {
			t.Fatal(err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := conn.Ping(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("got %v, want a timeout", err)
		}

		<-conn.CleanupDone()
		synctest.Wait()
		if open := c.open.Load(); open != 0 {
			t.Errorf("%d sockets are kept", open)
		}
	})
}

func TestPauseHoldsUpNoCancelRequest(t *testing.T) {
	simulate(t, func(t *testing.T, s *simulatedServer, c *client) {
		s.become(healthy)
		conn, err := c.session(simulatedDSN, time.Second)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(t.Context())

		s.become(locked)
		if _, err := c.poll(time.Minute); !errors.Is(err, pgconnect.ErrLoginWaits) {
			t.Fatalf("got %v, want a pause", err)
		}
		if err := conn.CancelRequest(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestPauseSkipsOnlyItsOwnAddress(t *testing.T) {
	simulate(t, func(t *testing.T, _ *simulatedServer, c *client) {
		c.poll(time.Minute)

		began := time.Now()
		if err := c.logIn(simulatedDSN+" host=/simulated,/spare", time.Minute); err != nil || time.Since(began) != 0 {
			t.Errorf("the second host: %v after %v", err, time.Since(began))
		}
		if err := c.logIn(simulatedDSN, time.Minute); !errors.Is(err, pgconnect.ErrLoginWaits) {
			t.Errorf("the first host: %v, want that its pause goes on", err)
		}

		c.Close()
		if took := time.Since(began); took != 0 {
			t.Errorf("Close has taken %v", took)
		}
	})
}

func TestUnusedAddressKeepsNoSocket(t *testing.T) {
	simulate(t, func(t *testing.T, _ *simulatedServer, c *client) {
		c.poll(time.Minute)
		time.Sleep(10 * time.Minute)
		if open := c.open.Load(); open != 0 {
			t.Errorf("%d sockets are kept", open)
		}
	})
}
