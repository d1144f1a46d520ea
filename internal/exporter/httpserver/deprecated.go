package httpserver

import (
	"net"
	"net/http"
	"time"
)

// Only the deprecated event stream flushes its response. Its connection counts as idle, so it makes room for scrapes.

// streamStopTimeout is how long streams have to end by themselves when the server stops.
const streamStopTimeout = 250 * time.Millisecond

// FlushError lets [http.ResponseController] send what the handler has written so far, with status 200.
func (r *response) FlushError() error {
	if r.onStream != nil {
		r.onStream()
		r.onStream = nil
	}
	r.status = 0 // the header must not be sent twice
	if _, err := r.body.WriteTo(r.ResponseWriter); err != nil {
		return err
	}
	return http.NewResponseController(r.ResponseWriter).Flush()
}

func (c *connections) markStream(conn net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if state := c.open[conn]; state != nil {
		state.hasStreamed = true
	}
}

// closeStreams closes the connections of streams, because a client that does not read would delay the stop.
func (c *connections) closeStreams() {
	time.Sleep(streamStopTimeout)
	c.mu.Lock()
	defer c.mu.Unlock()
	for conn, state := range c.open {
		if state.hasStreamed {
			c.close(conn)
		}
	}
}
