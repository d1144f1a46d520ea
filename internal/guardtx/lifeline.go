package guardtx

import (
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/plexsphere/leader-exporter/internal/safesql"
)

var errHung = errors.New("leader: the transaction was rolled back, because its function went on after its context")

// lifeline is what a transaction shares with the goroutine that ends it if its function hangs (hung.go). Whichever of
// release and cut comes first decides. Safe for concurrent use.
type lifeline struct {
	mu       sync.Mutex // guards the fields below
	socket   net.Conn   // It is nil after release or cut. A fake transaction never has one.
	identity string     // The mark has answered with this.
	cause    error      // cut sets it.
}

// hold lets cut close the socket.
func (l *lifeline) hold(socket net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.socket = socket
}

// identify sets what cut returns.
func (l *lifeline) identify(identity string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.identity = identity
}

// release must precede a commit or a rollback, which may also give the connection back to its pool. It returns an error
// if it comes too late.
func (l *lifeline) release() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.socket = nil
	return l.cause
}

// cut closes the socket, unless it was released. It holds the mutex meanwhile, so that no rollback can give the
// connection back before it is closed.
func (l *lifeline) cut(cause error) (identity string, isCut bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.socket == nil {
		return "", false
	}

	safesql.Abort(l.socket)
	l.socket = nil
	l.cause = fmt.Errorf("%w: %w", errHung, cause)
	return l.identity, true
}

// err returns why the line was cut, or nil.
func (l *lifeline) err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cause
}

// explain adds the cause to an error that follows the cut.
func (l *lifeline) explain(err error) error {
	if err == nil {
		return nil
	}

	cause := l.err()
	if cause == nil || errors.Is(err, errHung) {
		return err
	}
	return fmt.Errorf("%w: %w", cause, err)
}
