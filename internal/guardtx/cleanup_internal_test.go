package guardtx

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R34: Any failure of the pool causes a connection outside it, unless the server has refused or the pool is closed.
// Giving up is a warning, except at a stop.
func TestSessionIsEndedOutsideThePoolUnlessRefusedOrClosed(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	asItIs := func(*pgxpool.Pool) {}
	fill := func(pool *pgxpool.Pool) { t.Cleanup(borrow(t, pool).Release) }
	kill := func(pool *pgxpool.Pool) {
		conn := borrow(t, pool)
		defer conn.Release()
		_ = conn.Conn().PgConn().Conn().Close()
	}

	for name, c := range map[string]struct {
		database     string
		prepare      func(*pgxpool.Pool)
		statement    string
		errOutside   error
		isStopping   bool
		wantOutside  int
		wantWarnings int
	}{
		"free":             {prepare: asItIs},
		"refused":          {prepare: asItIs, statement: "SELECT 1 / 0", wantWarnings: 1},
		"closed":           {prepare: (*pgxpool.Pool).Close, wantWarnings: 1},
		"closed at a stop": {prepare: (*pgxpool.Pool).Close, isStopping: true},
		"full":             {prepare: fill, wantOutside: 1},
		"dead":             {prepare: kill, wantOutside: 1},
		"no login":         {database: "missing", wantOutside: 1},
		"no login at all": {
			database: "missing", errOutside: net.ErrClosed, isStopping: true, wantOutside: 5, wantWarnings: 1,
		},
	} {
		pool := db.Pool(t, func(config *pgxpool.Config) {
			config.MaxConns = 1
			config.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false } // as for a busy pool
			config.ConnConfig.Database = cmp.Or(c.database, db.Name)
		})
		if c.prepare != nil {
			borrow(t, pool).Release() // A login can take longer than the grace on a busy machine.
			c.prepare(pool)
		}

		var outside int
		term := &termctx.Term{
			Interval: time.Minute,
			Resigned: new(atomic.Bool),
			End:      func(uint32, int64) string { return cmp.Or(c.statement, "SELECT 1") },
			SendOutsidePool: func(context.Context, string) error {
				outside++
				return c.errOutside
			},
		}
		if c.isStopping {
			stop(term)
		}

		logs := &logtest.Lines{}
		(&transaction{ctx: t.Context(), term: term, db: pool}).endSession("4711 1.5", slog.New(logs))

		warnings := logs.With("WARN background transaction may still hold its locks pid=4711 error=")
		if outside != c.wantOutside || len(warnings) != c.wantWarnings {
			t.Errorf("%s: %d connections outside the pool, and the log has %q", name, outside, logs.With(""))
		}
	}
}

func stop(term *termctx.Term) {
	stopped := make(chan struct{})
	close(stopped)
	term.Stopped = stopped
	term.Resigned.Store(true)
}

// R34: Refused logins do not use up the attempts. A stop ends the pauses, and soon afterwards the attempts.
func TestAttemptsToEndASessionArePacedUntilAStop(t *testing.T) {
	refuse := func(context.Context) error { return syscall.ECONNREFUSED }
	hang := func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }

	for name, c := range map[string]struct {
		login       func(context.Context) error
		recoversAt  time.Duration
		stopsAt     time.Duration
		want        time.Duration
		wantWarning bool
	}{
		"short refusal":       {refuse, 500 * time.Millisecond, time.Hour, time.Second, false},
		"long refusal":        {refuse, 14 * time.Second, time.Hour, 15 * time.Second, false},
		"lasting refusal":     {refuse, time.Hour, time.Hour, 15 * time.Second, true},
		"stop during a pause": {refuse, time.Hour, 8 * time.Second, 8 * time.Second, true},
		"lasting silence":     {hang, time.Hour, time.Hour, 62 * time.Second, true},
		"stop during a login": {hang, time.Hour, 20 * time.Second, 22 * time.Second, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			send := func(ctx context.Context, _ string) error {
				if time.Since(began) >= c.recoversAt {
					return nil
				}
				return c.login(ctx)
			}

			config, err := pgxpool.ParseConfig("host=127.0.0.1 sslmode=disable")
			if err != nil {
				t.Fatal(err)
			}
			config.ConnConfig.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return nil, c.login(ctx) }
			pool, err := pgxpool.NewWithConfig(t.Context(), config)
			if err != nil {
				t.Fatal(err)
			}
			defer pool.Close()

			run, cancel := context.WithTimeout(t.Context(), c.stopsAt)
			defer cancel()
			term := &termctx.Term{
				Interval: time.Minute, Stopped: run.Done(), SendOutsidePool: send,
				End: func(uint32, int64) string { return "" },
			}

			logs := &logtest.Lines{}
			(&transaction{ctx: t.Context(), term: term, db: pool}).endSession("4711 1.5", slog.New(logs))
			if took := time.Since(began); took != c.want || (len(logs.With("WARN")) == 1) != c.wantWarning {
				t.Errorf("%s: it returns after %v, and the log has %q", name, took, logs.With(""))
			}
		})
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
