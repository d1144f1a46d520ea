package httpserver

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"time"
)

const (
	// maxConnections is the maximum number of open connections. It is lower if the process may open only a few files.
	maxConnections = 500
	// maxUnread is the maximum memory for responses that clients have not read yet.
	maxUnread = 64 << 20
	// minClientTime is the time that every client has to send its first request, and to read a response.
	minClientTime = 2 * time.Second
)

// connections limits the connections and the memory of all clients together. At a limit, it closes the connection that
// has been idle longest. A connection is idle while the server waits for the client to send a request or to read a
// response. During a scrape, it is not idle.
type connections struct {
	maxOpen int

	mu     sync.Mutex // guards the fields below
	open   map[net.Conn]*connection
	unread int  // in bytes, of all connections
	full   bool // the limit is reached, and a new connection waits
}

type connection struct {
	idleSince time.Time // zero if it is not idle; in the future during minClientTime
	unread    int       // in bytes
}

// newConnections leaves half of the files that the process may open for databases, history and configuration.
func newConnections() *connections {
	return &connections{maxOpen: int(min(maxConnections, maxOpenFiles()/2)), open: make(map[net.Conn]*connection)}
}

// connectionKey is the context key for the net.Conn of a request.
type connectionKey struct{}

// limit applies the limits to a server, which must not have started yet.
func (c *connections) limit(server *http.Server) {
	server.Handler = c.buffered(server.Handler)
	server.ConnState = c.stateChanged
	server.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, connectionKey{}, conn)
	}
}

// stateChanged is the server's ConnState hook. It blocks if a new connection exceeds the limit. Until then, the server
// accepts no other connections.
func (c *connections) stateChanged(conn net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		for !c.add(conn) {
			time.Sleep(time.Millisecond)
		}
	case http.StateActive:
		c.update(conn, time.Now().Add(minClientTime), 0)
	case http.StateIdle:
		c.update(conn, time.Now(), 0)
	case http.StateClosed, http.StateHijacked:
		c.mu.Lock()
		defer c.mu.Unlock()
		c.remove(conn)
	}
}

// add registers a new connection. It returns false if the limit is reached and no connection is idle.
func (c *connections) add(conn net.Conn) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	c.full = len(c.open) >= c.maxOpen && !c.closeIdle(now, 0)
	if !c.full {
		c.open[conn] = &connection{idleSince: now.Add(minClientTime)}
	}
	return !c.full
}

// update sets when a connection became idle, and adds unread to the bytes that its client has not read.
func (c *connections) update(conn net.Conn, idleSince time.Time, unread int) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for unread > 0 && c.unread+unread > maxUnread {
		if !c.closeIdle(idleSince, 1) {
			break
		}
	}

	state := c.open[conn]
	if state == nil {
		return // closed because of a limit
	}

	state.idleSince = idleSince
	state.unread += unread
	c.unread += unread

	if c.full { // otherwise a busy client could send its next request before add finds it idle
		c.full = !c.closeIdle(time.Now(), 0)
	}
}

// isFull reports whether a new connection waits because of the limit.
func (c *connections) isFull() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.full
}

// closeIdle closes the connection that has been idle longest. It ignores connections that became idle after the given
// time, or that have fewer unread bytes. It returns false if no connection is left. The caller holds mu.
func (c *connections) closeIdle(at time.Time, unread int) bool {
	var oldest net.Conn
	for conn, state := range c.open {
		if !state.idleSince.IsZero() && !state.idleSince.After(at) && state.unread >= unread {
			oldest = conn
			at = state.idleSince
		}
	}
	if oldest == nil {
		return false
	}

	c.close(oldest)
	return true
}

// close closes a connection at once. The caller holds mu.
func (c *connections) close(conn net.Conn) {
	c.remove(conn)
	if encrypted, ok := conn.(*tls.Conn); ok {
		conn = encrypted.NetConn() // closing a tls.Conn sends a message, and waits if the client does not read
	}
	conn.Close()
}

// remove deletes a connection. The caller holds mu.
func (c *connections) remove(conn net.Conn) {
	if known := c.open[conn]; known != nil {
		c.unread -= known.unread
		delete(c.open, conn)
	}
}
