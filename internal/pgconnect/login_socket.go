package pgconnect

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// loginSocket is a socket below any TLS. If its login times out, it goes to its owner instead of closing.
type loginSocket struct {
	net.Conn
	owner *Logins
	to    destination
	dial  pgconn.DialFunc
	began time.Time

	hasPassword bool

	// pgx may read and close in the background.
	isLoggedIn atomic.Bool
	hasRead    atomic.Bool // the server has sent at least one byte
	timedOut   atomic.Bool // the last read
	kept       sync.Once
}

func (s *loginSocket) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	if n > 0 {
		s.hasRead.Store(true)
	}
	s.timedOut.Store(errors.Is(err, os.ErrDeadlineExceeded))
	return n, err
}

func (s *loginSocket) Close() error {
	if s.isLoggedIn.Load() || !s.timedOut.Load() {
		return s.Conn.Close()
	}

	s.kept.Do(func() { s.owner.keep(s) })
	return nil
}

// watch returns when the login no longer waits on a live server, or when ctx ends. It closes the socket.
func (s *loginSocket) watch(ctx context.Context) {
	defer s.Conn.Close()

	if s.serverLives(ctx) {
		_ = s.SetDeadline(time.Time{}) // pgx has ended the login with one
		_ = awaitByte(ctx, s.Conn, nil)
	}
}

// serverLives tells a locked database from a frozen server. It avoids a new connection, because a load balancer would
// send that to the next server, and the next login to the frozen one again.
func (s *loginSocket) serverLives(ctx context.Context) bool {
	switch {
	case s.hasRead.Load():
		return true
	case s.hasPassword && s.to.network != "unix": // peer authentication ignores a password
		return false // a live server asks for it before it takes a lock
	default:
		return s.serverResponds(ctx)
	}
}

// serverResponds asks on a new connection whether the server supports TLS. PostgreSQL answers that before it takes a
// connection slot or a lock. The login's own socket cannot tell a locked database from a frozen server, because without
// TLS and a password, both send nothing.
//
// It waits half as long as the login did, so that a frozen server is recognised before the next login times out.
func (s *loginSocket) serverResponds(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Since(s.began)/2)
	defer cancel()

	conn, err := s.dial(ctx, s.to.network, s.to.address)
	if err != nil {
		return false
	}
	defer conn.Close()

	request, _ := new(pgproto3.SSLRequest).Encode(nil) // it has no fields, so this cannot fail
	return awaitByte(ctx, conn, request) == nil
}

// awaitByte sends the request, if there is one, and reads one byte. The end of ctx closes conn.
func awaitByte(ctx context.Context, conn net.Conn, request []byte) error {
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()

	if request != nil {
		if _, err := conn.Write(request); err != nil {
			return err
		}
	}

	_, err := conn.Read(make([]byte, 1))
	return err
}
