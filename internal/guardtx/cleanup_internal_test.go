package guardtx

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R34: Only a pool that does not answer in time causes a connection outside it.
func TestSessionIsEndedOutsideThePoolOnlyIfThatIsLate(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)

	for name, c := range map[string]struct {
		prepare     func(*pgxpool.Pool)
		statement   string
		wantSent    bool
		wantOutside int
	}{
		"free":    {func(*pgxpool.Pool) {}, "SELECT 1", true, 0},
		"refused": {func(*pgxpool.Pool) {}, "SELECT 1 / 0", false, 0},
		"closed":  {(*pgxpool.Pool).Close, "SELECT 1", false, 0},
		"full":    {func(pool *pgxpool.Pool) { t.Cleanup(borrow(t, pool).Release) }, "SELECT 1", true, 1},
	} {
		pool := db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = 1 })
		borrow(t, pool).Release() // A login can take longer than the grace on a busy machine.
		c.prepare(pool)

		var outside int
		term := &termctx.Term{Interval: time.Minute, SendOutsidePool: func(context.Context, string) error {
			outside++
			return nil
		}}
		x := &transaction{ctx: t.Context(), term: term, db: pool}

		if isSent := x.endSession(c.statement); isSent != c.wantSent || outside != c.wantOutside {
			t.Errorf("%s: endSession = %v, with %d connections outside the pool", name, isSent, outside)
		}
	}
}

func borrow(t *testing.T, pool *pgxpool.Pool) *pgxpool.Conn {
	t.Helper()
	conn, err := pool.Acquire(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// R34: If the answer arrives as the time runs out, pgx does not see that the socket is closed. No request may get it.
func TestLateAnswerLeavesNoClosedSocketInThePool(t *testing.T) {
	t.Parallel()
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()

	var isArmed atomic.Bool
	pool := pgtest.Database(t).Pool(t, func(c *pgxpool.Config) {
		c.MaxConns = 1
		c.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false } // as for a busy pool

		dial := c.ConnConfig.DialFunc
		c.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dial(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return &lateSocket{Conn: conn, isArmed: &isArmed, giveUp: giveUp, closed: make(chan struct{})}, nil
		}
	})
	borrow(t, pool).Release()

	isArmed.Store(true)
	if err := (&transaction{db: pool}).sendInPool(ctx, "SELECT 1"); !errors.Is(err, context.Canceled) {
		t.Fatalf("sendInPool = %v", err)
	}
	if _, err := pool.Exec(t.Context(), "SELECT 1"); err != nil {
		t.Errorf("the next request fails: %v", err)
	}
}

// lateSocket calls giveUp when the first answer after isArmed arrives, and delivers that answer once it is closed.
type lateSocket struct {
	net.Conn
	isArmed *atomic.Bool
	giveUp  func()
	closing sync.Once
	closed  chan struct{}
}

func (s *lateSocket) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	if s.isArmed.Swap(false) {
		s.giveUp()
		<-s.closed
	}
	return n, err
}

func (s *lateSocket) Close() error {
	defer s.closing.Do(func() { close(s.closed) })
	return s.Conn.Close()
}
