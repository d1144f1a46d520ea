package locklist

import (
	"context"
	"sync"
)

// maxLogins is how many targets connect to one address at a time. All at once could take a server's last connections.
const maxLogins = 4

type address struct {
	host string
	port uint16
}

// logins lets the targets of one address take turns.
type logins struct {
	mu    sync.Mutex
	turns map[address]chan struct{}
}

// await waits for a turn, and returns the function that ends it. When ctx ends, the caller goes on without a turn, or
// the timeouts of a server that hangs would add up.
func (l *logins) await(ctx context.Context, to address) (done func()) {
	l.mu.Lock()
	if l.turns[to] == nil {
		l.turns[to] = make(chan struct{}, maxLogins)
	}
	turns := l.turns[to]
	l.mu.Unlock()

	select {
	case turns <- struct{}{}:
		return func() { <-turns }
	case <-ctx.Done():
		return func() {}
	}
}
